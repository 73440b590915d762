//go:build integration

package restore

import (
	"net"
	"os"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestLocalMemberIsComparedByAddress(t *testing.T) {
	host, _ := os.Hostname() // the lookup then fails
	address, err := net.ResolveTCPAddr("tcp", host+":2380")
	if err != nil || host == "localhost" { // etcd does not resolve localhost
		needs.Missing(t, "a host name with an address")
	}
	members := parseMembers(t, "a=http://"+host+":2381,b=http://"+host+":2380")
	for name, want := range map[string]string{"b": "b", "": "b", "a": ""} {
		if got, err := members.local(t.Context(), name, []string{"http://" + address.String()}); got.Name != want {
			t.Errorf("name %q: got %v, %v, want member %q", name, got, err, want)
		}
	}
}
