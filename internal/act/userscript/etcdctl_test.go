package userscript

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestEtcdctlLosesOnlyTheVariablesThatConflict(t *testing.T) {
	tools := filepath.Join(t.TempDir(), "it's tools")
	const printVariables = "#!/bin/sh\necho ${ETCDCTL_CACERT:+ca} ${ETCDCTL_CERT:+cert} ${ETCDCTL_KEY:+key} ${ETCDCTL_ENDPOINTS:+urls} $#\n"
	if err := os.Mkdir(tools, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := subprocess.WriteProgram(filepath.Join(tools, "etcdctl"), []byte(printVariables), 0o700); err != nil {
		t.Fatal(err)
	}
	plain := []string{"PATH=" + tools}
	if env, err := WrapEtcdctl(plain, t.TempDir()); err != nil || !slices.Equal(env, plain) {
		t.Errorf("without variables: got %q, %v; want no change", env, err)
	}
	env, err := WrapEtcdctl(append(plain, "DRILL_CERT=/c",
		"ETCDCTL_CACERT=/my ca", "ETCDCTL_CERT=/c", "ETCDCTL_KEY=/k", "ETCDCTL_ENDPOINTS=https://m1:1,https://m2:1"), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		`etcdctl get 'a b'`: "ca cert key urls 2",
		`etcdctl --cacert "$ETCDCTL_CACERT" get --keys-only`: "cert key urls 4",
		`etcdctl get --cacert=a --cert=b --key c`:            "urls 5",
		`etcdctl --endpoints https://m2:1`:                   "ca cert key 2",
		`etcdctl --endpoints https://production:1`:           "ca cert key urls 2",
		`ETCDCTL_CERT=$DRILL_CERT etcdctl --cert /c`:         "ca cert key urls 2",
		`ETCDCTL_KEY=/mine etcdctl --key /k`:                 "ca cert key urls 2",
	} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", command)
		cmd.Env = env
		if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != want {
			t.Errorf("%s: got %q, %v; want %q", command, out, err, want)
		}
	}
}
