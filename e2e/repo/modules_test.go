package repo_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

// The embedded etcd must behave like a released one, so its core libraries must have the versions in its own go.mod.
func TestEmbeddedEtcdUsesItsOwnLibraryVersions(t *testing.T) {
	query := func(format, module string) string {
		out, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", format, module).Output()
		if err != nil {
			t.Fatalf("query %s: %v", module, err)
		}
		return strings.TrimSpace(string(out))
	}
	path := query("{{.GoMod}}", "go.etcd.io/etcd/server/v3")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	etcd, err := modfile.Parse(path, text, nil)
	if err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{}
	for _, required := range etcd.Require {
		versions[required.Mod.Path] = required.Mod.Version
	}
	for _, module := range []string{"go.etcd.io/bbolt", "go.etcd.io/raft/v3", "google.golang.org/grpc"} {
		if got := query("{{.Version}}", module); got != versions[module] {
			t.Errorf("%s: got version %s, want %s as in etcd's go.mod", module, got, versions[module])
		}
	}
}
