package phase

import (
	"slices"
	"testing"
)

func TestWithNewArgsAccumulates(t *testing.T) {
	var options BootOptions
	WithNewArgs("--a", "--b")(&options)
	WithNewArgs("--c")(&options)
	if want := []string{"--a", "--b", "--c"}; !slices.Equal(options.args, want) {
		t.Errorf("got %q, want %q", options.args, want)
	}
}
