package userscript

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestDigestsCoverTheScriptsButNoSecrets(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link") // like $TMPDIR on macOS
	if err := os.Symlink(t.TempDir(), link); err != nil {
		t.Fatal(err)
	}
	t.Chdir(link)
	files := map[string]string{
		"restore.sh": "#!/bin/sh\n. \"$(dirname \"$0\")/lib.sh\"\ncat password\n",
		"lib.sh":     "stop() { :; }\n",
		"plain":      "echo without an interpreter line\n",
		"tool":       "\x7fELF\x00",
		"play.yml":   "- hosts: all\n",
		"vars.yml":   "password: hunter2\n",
		"password":   "hunter2\n",
	}
	for name, text := range files {
		if err := subprocess.WriteProgram(name, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for command, want := range map[string][]string{
		"./restore.sh": {"restore.sh", "lib.sh"},
		"/usr/bin/env MODE=fast ./restore.sh tool": {"restore.sh", "lib.sh"},
		"/bin/sh restore.sh password":              {"restore.sh", "lib.sh"},
		"/bin/sh plain":                            {"plain"},
		"/usr/bin/env MODE=fast ./tool password":   {"tool"},
		"./tool -e @vars.yml play.yml":             {"play.yml"},
		"./tool --secrets vars.yml run":            {"tool"},
	} {
		var got []string
		for _, file := range Digests(strings.Fields(command)) {
			name := filepath.Base(file.Path)
			got = append(got, name)
			if digest := fmt.Sprintf("%x", sha256.Sum256([]byte(files[name]))); file.SHA256 != digest {
				t.Errorf("%s: the digest of %s is %s, want %s", command, name, file.SHA256, digest)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
