package replay

import (
	"testing"
)

func TestPrefixEndsBetweenCharacters(t *testing.T) {
	for _, c := range [][3]string{{"/é", "/è", "/"}, {"/éa", "/éb", "/é"}, {"/\x80\x81", "/\x80\x82", "/\x80"}} {
		if got := commonPrefix(c[0], c[1]); got != c[2] {
			t.Errorf("%q and %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}
