package diagnose

import (
	"strings"
	"testing"
)

func TestRestoredClusterHasQuorumWithoutUnseenHosts(t *testing.T) {
	for name, c := range map[string]struct {
		archives []string
		want     string
	}{
		"no sign of the other hosts": {nil, "MEMBERS:-m1=https://m1:2380}"},
		"an archive of one of them":  {[]string{archivePrefix + "2" + walSuffix}, "m2=https://m2:2380,m3=https://m3:2380}"},
	} {
		f := newFacts()
		f.Lost = []string{"m2", "m3"}
		f.Archives = c.archives
		d := Decide(*f)
		script := stepWith(d, c.want)
		if choice := stepWith(d, "set MEMBERS"); choice < 0 || script <= choice {
			t.Fatalf("%s: got %+v, want the choice and then a script with %q", name, d.Steps, c.want)
		}
		for _, later := range d.Steps[script+1:] {
			if strings.Contains(later.Text, "MEMBERS") {
				t.Errorf("%s: got a choice after the script: %s", name, later.Text)
			}
		}
	}
}
