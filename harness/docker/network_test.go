package docker

import "testing"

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
