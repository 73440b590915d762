package userscript

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/act/supervisor"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// failure returns the result of a script that has printed the output and exited with code 1.
func failure(output string) Result {
	return Result{Exit: supervisor.Exit{Status: syscall.WaitStatus(1 << 8)}, output: output}
}

func TestOnlyKnownErrorsAreQuotable(t *testing.T) {
	const trace = "+ curl -d failed https://hooks.invalid/made-up\n"
	for output, want := range map[string][]string{
		trace + "gpg: decryption failed with made-up\n":          nil,
		"Error: expected sha256 [1], got [2]\n" + trace:          {"Error: expected sha256 [1], got [2]"},
		"r.sh: line 2: etcdutl: command not found\n" + trace:     {"r.sh: line 2: etcdutl: command not found"},
		"r.sh: line 2: BUCKET: unbound variable\n" + trace:       {"r.sh: line 2: BUCKET: unbound variable"},
		trace + "cp: cannot stat 'a': No such file or directory": {"cp: cannot stat 'a': No such file or directory"},
		`{"level":"fatal","msg":"no WAL","url":"made-up"}`:       {"fatal: no WAL"},
		"Error: cannot reach https://hooks.invalid/made-up":      {"Error: cannot reach https://hooks.invalid/..."},
		"Error: m1=http://127.0.0.1:2380 is unknown":             {"Error: m1=http://127.0.0.1:2380 is unknown"},
	} {
		if got := failure(output).Errors(); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}

func TestDataFromTheClusterShowsNoLimit(t *testing.T) {
	const event = "the kubelet reports no space left on device\n1 key is wrong"
	const full = "dd: error writing 'a': No space left on device\n1+0 records in"
	for _, kind := range []Kind{Check, App} {
		if limit := failure(event).loggedLimit(kind.rules()); limit.Found() || !failure(full).loggedLimit(kind.rules()).Found() {
			t.Errorf("kind %d: got %q for an event, want a limit only for the script's own error", kind, limit)
		}
	}
}

func TestFailureOutputHasTheLogsThatExplainTheResult(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"restore", "verify"} {
		if err := os.WriteFile(filepath.Join(dir, name+".log"), []byte("from "+name+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	intact := verdict.Verdict{Outcome: verdict.Intact}
	for name, c := range map[string]struct {
		report          report.Report
		restore, verify bool
	}{
		"passed":       {report: report.Report{Verdict: intact}},
		"failed check": {report: report.Report{Verdict: intact, OwnCheck: &report.OwnCheck{Failure: "no"}}, verify: true},
		"failed":       {report: report.Report{Verdict: verdict.Verdict{Outcome: verdict.Damaged}}, restore: true, verify: true},
	} {
		c.report.Folder = dir
		got := strings.Join(FailureOutput(c.report), "\n")
		if strings.Contains(got, "  from restore") != c.restore || strings.Contains(got, "  from verify") != c.verify {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
