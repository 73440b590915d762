package shell

import (
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

var seed = flag.Uint64("seed", 1, "seed for the random names")

// hostileNames returns random names. If a shell interprets one, it creates a file or prints a different word.
func hostileNames(count int) []string {
	fragments := []string{
		"a", "backup.db", " ", "  ", "'", `"`, `\`, `\'`, `\n`, `\047`, "$", "$'", "$HOME", "$(>hacked)", "`>hacked`", ";>hacked;", "\n>hacked\n",
		"\n", "\r", "\t", "\x01", "\x1b[2J", "\x7f", "\x9b", "\xe4", "\u202e", "\u00a0", "é", "копия", "#", " #", "!!", "*", "?", "[a]", "{a,b}",
		"~", "=", "=ls", "-", "--flag", "&", "|", "<", "(", ")", "%s", "7", "END_OF_PLAN",
	}
	random := rand.New(rand.NewPCG(*seed, 0))
	names := slices.Clone(fragments)
	for range count {
		var name strings.Builder
		for range random.IntN(12) {
			if random.IntN(5) == 0 {
				name.WriteByte(byte(1 + random.IntN(255))) // no name contains NUL
			} else {
				name.WriteString(fragments[random.IntN(len(fragments))])
			}
		}
		names = append(names, name.String())
	}
	return names
}

// run runs lines in a shell and returns its output. It fails the test if a line is not printable or if the shell creates a file.
func run(t *testing.T, shell string, lines []string) string {
	t.Helper()
	for _, line := range lines {
		if !IsPrintable(line) {
			t.Fatalf("line %q is not printable", line)
		}
	}
	args := strings.Fields(shell)
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = t.TempDir()
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s with -seed %d: %v\n%.2000s", shell, *seed, err, out)
	}
	if created, err := os.ReadDir(cmd.Dir); err != nil || len(created) > 0 {
		t.Fatalf("%s with -seed %d ran part of a name: created %v, error %v", shell, *seed, created, err)
	}
	return string(out)
}

func TestBashReadsQuotedNamesUnchanged(t *testing.T) { checkQuotedNames(t, "bash") }

func checkQuotedNames(t *testing.T, shell string) {
	names := hostileNames(3000)
	var lines []string
	for group := range slices.Chunk(names, 7) {
		lines = append(lines, Comment(strings.Join(group, ""))...)
		lines = append(lines, Inert([]string{Escape(group[0]), ">hacked"})...)
		lines = append(lines, Wrap(`printf '%s\000' `+Join(group...)+"  # "+Escape(group[0]))...)
	}
	got := strings.Split(strings.TrimSuffix(run(t, shell, lines), "\x00"), "\x00")
	if len(got) != len(names) {
		t.Fatalf("the shell read %d words, want %d", len(got), len(names))
	}
	for i, name := range names {
		if shell == "dash" && !IsPrintable(name) { // older versions do not support $'...'
			continue
		}
		if got[i] != name {
			t.Errorf("%s was read as %q, want %q", Quote(name), got[i], name)
		}
	}
}

func TestPathIsNeverAFlag(t *testing.T) {
	if got := run(t, "bash", []string{"printf %s " + Path("-last.db")}); got != "./-last.db" {
		t.Errorf("the shell read %q, want ./-last.db", got)
	}
}

func TestWrap(t *testing.T) {
	got := Wrap("etcdutl snapshot restore 'my nightly backup.db' --name cp1 --mark-compacted --data-dir /var/lib/etcd && sync  # on cp1")
	want := []string{
		`etcdutl snapshot restore 'my nightly backup.db' --name cp1 --mark-compacted \`,
		`  --data-dir /var/lib/etcd && sync # on cp1`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
