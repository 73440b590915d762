package docker

import (
	"testing"
)

func TestRemoteHost(t *testing.T) {
	for host, want := range map[string]string{
		"unix:///var/run/docker.sock":    "",
		"npipe:////./pipe/docker_engine": "",
		"tcp://127.0.0.1:2375":           "",
		"tcp://localhost:2375":           "",
		"tcp://[::1]:2375":               "",
		"tcp://docker:2375":              "docker",
		"https://10.1.2.3:2376":          "10.1.2.3",
	} {
		if got, remote := remoteHost(host); got != want || remote != (want != "") {
			t.Errorf("remoteHost(%q) = %q, %t, want %q", host, got, remote, want)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
