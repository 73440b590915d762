package docker

import (
	"strings"
	"testing"
)

func TestPublishedPortsUseDialedIPFamily(t *testing.T) {
	for daemon, want := range map[string]struct{ bind, dial string }{
		"unix:///var/run/docker.sock": {"127.0.0.1", "127.0.0.1"},
		"tcp://127.0.0.1:2375":        {"127.0.0.1", "127.0.0.1"},
		"tcp://engine.example:2375":   {"0.0.0.0", "engine.example"},
		"tcp://192.0.2.7:2375":        {"0.0.0.0", "192.0.2.7"},
		"tcp://[2001:db8::7]:2375":    {"::", "2001:db8::7"},
	} {
		if l := publishedNetwork(remoteHost(daemon)); l.bindIP.String() != want.bind || l.dialHost != want.dial {
			t.Errorf("%s: got bind address %s and dial host %s, want %+v", daemon, l.bindIP, l.dialHost, want)
		}
	}
}

func TestContainerIDComesOnlyFromTheHostnameMount(t *testing.T) {
	id := strings.Repeat("a", 64)
	for mount, want := range map[string]bool{
		"9 8 8:1 /var/lib/docker/containers/" + id + "/hostname /etc/hostname rw - ext4 /dev/sda1 rw":        true,
		"9 8 0:2 /containers/overlay-containers/" + id + "/userdata/hostname /etc/hostname rw - tmpfs tmpfs": true,
		"9 8 0:2 / /var/lib/containers/storage/overlay-containers/" + id + "/userdata/shm rw - tmpfs shm rw": false,
	} {
		if got := containerIDPattern.MatchString(mount); got != want {
			t.Errorf("%s: got match %t, want %t", mount, got, want)
		}
	}
}
