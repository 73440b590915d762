package drill

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestReportIdentifiesABackupThatWasNotChecked(t *testing.T) {
	database, err := os.ReadFile("../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	if err != nil {
		t.Fatal(err)
	}
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	_, err = writer.Write(database)
	if err := errors.Join(err, writer.Close()); err != nil {
		t.Fatal(err)
	}
	sum := func(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
	whole := compressed.Bytes()
	truncated := whole[:len(whole)/2]
	for name, c := range map[string]struct {
		content []byte
		want    report.Digests
	}{
		"plain.db":        {database, report.Digests{Database: sum(database)}},
		"whole.db.gz":     {whole, report.Digests{Database: sum(database), File: sum(whole)}},
		"truncated.db.gz": {truncated, report.Digests{File: sum(truncated)}},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, c.content, 0o600); err != nil {
			t.Fatal(err)
		}
		if c.want.File != "" {
			c.want.Path = file
		}
		for _, given := range []string{file, dir} {
			if got := digestsAfterExtracting(t, UserBackup{File: given}); got != c.want {
				t.Errorf("%s given as %s: got %+v, want %+v", name, given, got, c.want)
			}
		}
	}
}

func digestsAfterExtracting(t *testing.T, backup UserBackup) report.Digests {
	t.Helper()
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work")})
	if err != nil {
		t.Fatal(err)
	}
	d := &Drill{
		spec:      Spec{UserBackup: &backup},
		opts:      Options{Progress: func(func() string) {}},
		workspace: &workspace{events: &artifacts.Events{Out: io.Discard}, run: run},
	}
	check := &backupCheck{runState: runState{drill: d}, fetchStarted: true}
	check.recordDigests(t.Context(), check.extract(t.Context(), backup))
	return check.report(nil).Digests
}

func TestAbortedRunReportsExecutionAndBackupDigest(t *testing.T) {
	folder, events, err := artifacts.Make(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	d := &Drill{spec: DefaultSpec(), workspace: &workspace{folder: folder, events: events}}
	source := map[string]string{"sha256": "c0ffee"}
	if err := errors.Join(events.Emit(EventOpened, ""), events.Close(), d.createBackupDir()); err != nil {
		t.Fatal(err)
	}
	host, err := os.Hostname()
	if err := errors.Join(err, artifacts.WriteJSON(folder.Source(), source)); err != nil {
		t.Fatal(err)
	}
	r := (&runState{drill: d}).report(errors.New("aborted"))
	if e := r.Execution; !e.StartedAt.Equal(events.At(EventOpened)) || e.Host != host || e.User == "" || r.Digests.Database != "c0ffee" {
		t.Errorf("got execution %+v and digests %+v, want the start time, host, user and database digest", e, r.Digests)
	}
	if e := NotBegun(DefaultSpec(), Options{}, errors.New("no etcd")).Execution; e.StartedAt.IsZero() || e.Host != host {
		t.Errorf("run that did not start: got execution %+v, want a start time and the host", e)
	}
}
