package interrupt

import (
	"path/filepath"
	"testing"
)

func TestRunbookMustRestoreInsideTheHostDirectories(t *testing.T) {
	for flags, want := range map[string]string{ // want is the detected data directory, or "" for an error
		`--data-dir "$DATA"`:                            "m1/data",
		`--data-dir "$DATA.new" --wal-dir "$DATA.wal"`:  "m1/data.new",
		`--data-dir="$DATA/../new" --wal-dir=`:          "m1/new",
		`--data-dir "$OUTSIDE"`:                         "",
		`--data-dir="$DATA/../../../new"`:               "",
		`--data-dir "$DATA" --wal-dir "$OUTSIDE"`:       "",
		`--data-dir "$DATA" --wal-dir="$DATA/../../.."`: "",
	} {
		f := &Finder{WorkDir: t.TempDir()}
		runbook := Runbook{
			// A shell that stops itself takes the place of etcd.
			Command: []string{"/bin/bash", "-c", `exec -a etcd /bin/bash -c 'kill -STOP $$' - --name m1 ` + flags + ` >&- 2>&- &`},
			Log:     filepath.Join(t.TempDir(), "log"),
			Environment: func(_, hostsDir string) ([]string, error) {
				return []string{"DATA=" + hostsDir + "/m1/data", "OUTSIDE=" + t.TempDir()}, nil
			},
		}
		members := []Member{{Name: "m1"}}
		err := f.detectFlags(t.Context(), runbook, members, oldData{})
		if (err != nil) != (want == "") || err == nil && members[0].DataDir != want {
			t.Errorf("%s: got %+v, %v, want data directory %q", flags, members[0], err, want)
		}
	}
}
