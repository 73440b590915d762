package application

import "testing"

func TestReplacedMemberGetsItsURLBack(t *testing.T) {
	r, err := StartRelay(t.Context(), []string{"m1", "m2"}, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	urls := r.URLs()
	first, second := urls["m1"], urls["m2"]
	r.HandOver("m1", "m3")
	r.HandOver("m2", "m4")
	r.HandOver("m3", "m5")
	for _, members := range [][]string{{"m1", "m2", "m4"}, {"m1", "m2", "m4", "m5"}} {
		r.Reclaim(members)
		if err := r.Listen(t.Context(), members); err != nil {
			t.Fatal(err)
		}
	}
	if urls["m1"] != first || urls["m5"] == first || urls["m4"] != second || urls["m2"] == second {
		t.Errorf("got %v, want only m1 at %s and only m4 at %s", urls, first, second)
	}
}
