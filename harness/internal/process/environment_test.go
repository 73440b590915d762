package process

import (
	"slices"
	"strings"
	"testing"
)

// If inherited, ETCD_NAME would rename every member, and NOTIFY_SOCKET would let a member tell systemd that the harness is ready.
func TestEnvironmentOmitsEtcdVariables(t *testing.T) {
	t.Setenv("ETCD_NAME", "somebody")
	t.Setenv("ETCDCTL_ENDPOINTS", "http://127.0.0.1:1")
	t.Setenv("NOTIFY_SOCKET", "/run/systemd/notify")
	t.Setenv("GODEBUG", "gctrace=0")
	env := environmentOn("amd64")
	if !slices.Contains(env, "GODEBUG=gctrace=0") {
		t.Errorf("got %q, want GODEBUG to be kept", env)
	}
	for _, variable := range env {
		if strings.HasPrefix(variable, "ETCD") || strings.HasPrefix(variable, "NOTIFY_SOCKET") {
			t.Errorf("the environment contains %s", variable)
		}
	}
}

func TestEnvironmentLetsOldEtcdStartOnARM(t *testing.T) {
	if want := "ETCD_UNSUPPORTED_ARCH=arm64"; !slices.Contains(environmentOn("arm64"), want) {
		t.Errorf("the environment lacks %s", want)
	}
}
