package assertions

import (
	"strings"
	"testing"
)

func TestEnvironment(t *testing.T) {
	for _, c := range []struct{ selected, arg, want string }{
		{"", "--name=m1", ""},
		{"all", "--name=m1", "ETCD_VERIFY=all"},
		{"ALL", "--wal-dir=/wal", "ETCD_VERIFY=assert"},
		{"lock", "--wal-dir=/wal", "ETCD_VERIFY=lock"},
		{"storage_wal", "--wal-dir=/wal", ""},
	} {
		if got := strings.Join(Environment(c.selected, []string{c.arg}, false), " "); got != c.want {
			t.Errorf("%q with %s: got %q, want %q", c.selected, c.arg, got, c.want)
		}
	}
}
