package userscript

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestAdviceReplacesEtcdctlHelp(t *testing.T) {
	advice := "[" + MovedToEtcdutl + "]"
	for file, want := range map[string][]string{
		"testdata/etcdctl-3.6.txt": {"before", "Error: unknown flag: --data-dir", advice, "after"},
		"testdata/etcdctl-3.7.txt": {"before", advice, "after"},
	} {
		help, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		output := "before\n" + string(help) + "after\n"
		if got := LastLines([]byte(output), 20); !slices.Equal(got, want) || !CallsMovedCommand([]byte(output)) {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
		wrapped := fmt.Sprintf(`fatal: [m1]: FAILED! => {"rc": 1, "stderr": %q, "stdout": ""}`, help)
		if got := LastLines([]byte(wrapped), 2); !slices.Contains(got, advice) || !CallsMovedCommand([]byte(wrapped)) {
			t.Errorf("%s in JSON: got %q, want the advice", file, got)
		}
		// An etcdctl that still has the command prints its help for a different reason.
		older := strings.Replace(output, "a given file\n\n", "a given file\n  status  Gets backend snapshot status\n\n", 1)
		if older == output || CallsMovedCommand([]byte(older)) {
			t.Errorf("%s: got the advice although the help lists the command", file)
		}
	}
}

func TestLastLinesKeepTheError(t *testing.T) {
	output := "first\nError: no space\nusage 1\nusage 2\n" + `{"level":"info","msg":"serving"}` + "\nusage 3\n"
	want := []string{"Error: no space", "usage 2", "usage 3"}
	if got := LastLines([]byte(output), 2); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLastLinesArePlainText(t *testing.T) {
	output := "\x1b[1;31mError: \x1b(B\x1b[mdenied\r\n10%\r20%\r\x1b[K\x1b]8;;file:///a\x1b\\see\x1b]8;;\a this\x00\n\x1b[0m \n"
	want := []string{"Error: denied", "see this"}
	if got := LastLines([]byte(output), 1); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLastLinesQuoteAPanicInsteadOfItsStack(t *testing.T) {
	output := "restoring\npanic: invalid page\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:7 +0x25\n"
	if got := LastLines([]byte(output), 1); len(got) != 1 || got[0] != "panic: invalid page" {
		t.Errorf("got %q; want the panic's message", got)
	}
}
