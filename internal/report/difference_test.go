package report

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestDifferenceAnswer(t *testing.T) {
	keys := []ledger.Key{"/a", "/b", "/c", "/d", "/e"}
	for name, c := range map[string]struct {
		difference Difference
		short      string
		text       string
	}{
		"nothing": {Difference{}, "none", "no keys have changed in the running cluster since the backup"},
		"one key": {
			Difference{Changes: Changes{Deleted: 1}, Revisions: 1, Keys: keys[:1]}, "1 key",
			`0 keys created, 0 modified and 1 deleted in the 1 revision since the backup: "/a"`,
		},
		"many keys": {
			Difference{Changes: Changes{New: 7}, Revisions: 9, Keys: keys}, "7 keys",
			`7 keys created, 0 modified and 0 deleted in the 9 revisions since the backup: "/a", "/b", "/c", "/d", "/e", and 2 more`,
		},
		"Kubernetes": {
			Difference{Changes: Changes{New: 2, Changed: 20}, Revisions: 400, Keys: keys, Resources: map[string]Changes{
				"pods": {New: 2}, "leases.coordination.k8s.io": {Changed: 19},
			}}, "22 keys",
			`2 keys created, 20 modified and 0 deleted in the 400 revisions since the backup: ` +
				`leases.coordination.k8s.io (19), pods (2), other keys (1)`,
		},
	} {
		r := backupSample()
		r.Backup.Against = &c.difference
		if a := r.lossAnswer(); a.Short != c.short || a.Text != c.text {
			t.Errorf("%s: got %s, %s, want %v and %v", name, a.Short, a.Text, c.short, c.text)
		}
	}
}
