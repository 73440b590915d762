package collect

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestDivergenceShowsOnlyWhatDiffers(t *testing.T) {
	view := func(name string, compacted int64, keys ...ledger.Key) memberView {
		v := memberView{name: name, compacted: compacted, keys: map[ledger.Key]ledger.Record{}}
		for i, key := range keys {
			v.keys[key] = ledger.Record{Rev: int64(i + 2), Key: key, Version: v.keys[key].Version + 1}
			if v.keys[key].Rev > compacted {
				v.events = append(v.events, v.keys[key])
			}
		}
		return v
	}
	got := describeViews([]memberView{
		view("m1", 2, "/compacted", "/same", "/twice", "/shifted"),
		view("m2", 0, "/compacted", "/same", "/twice", "/twice", "/shifted"),
		{name: "m3", err: errors.New("it has exited")},
	})
	for text, want := range map[string]bool{
		"m1:\n  revision 5: put \"/shifted\"": true, "m2:\n  revision 5: put \"/twice\", version 2": true, "(1 of 1):\n\"/twice\"": true,
		"m3 could not be read: it has exited": true, "/same": false, "/compacted": false,
	} {
		if strings.Contains(got, text) != want {
			t.Errorf("contains %q: want %t, got:\n%s", text, want, got)
		}
	}
}

func TestDivergenceSaysWhatItDidNotCompare(t *testing.T) {
	keys := map[ledger.Key]ledger.Record{"/leased": {Key: "/leased", Lease: 7}}
	got := describeViews([]memberView{{name: "m1", keys: keys}, {name: "m2", keys: keys}})
	if !strings.Contains(got, "does not include the leases") {
		t.Errorf("want no claim about the leases, got:\n%s", got)
	}
}
