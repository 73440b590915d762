package main

import "testing"

func TestSizeFlags(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]byteSize{
		"10Gi": 10 << 30, "10GiB": 10 << 30, "10G": 10 << 30, "1.5Mi": 3 << 19, "4Ki": 4096, "4096": 4096,
		"10i": 0, "Gi": 0, "-1Gi": 0, "0Gi": 0, "10Xi": 0,
	} {
		var got byteSize
		if err := got.Set(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("size %q: got %d, %v, want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]string{"4Ki": "4096", "1000001": "1000001", "0x10": "16", "010": "8", "0": "0"} {
		var got byteCount
		if err := got.Set(text); err != nil || got.String() != want {
			t.Errorf("count %q: got %s, %v, want %s", text, &got, err, want)
		}
	}
}
