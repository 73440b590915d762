package release

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// recorder keeps progress lines.
type recorder struct {
	mu    sync.Mutex
	lines []string
}

func (r *recorder) progress(line string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, line)
}

func (r *recorder) mentions(words string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.lines, func(line string) bool { return strings.Contains(line, words) })
}

// checkCacheContents checks that the cache directory contains nothing but the given entry and lock files.
func checkCacheContents(t *testing.T, dir, key string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() != key && !strings.HasSuffix(e.Name(), ".lock") {
			t.Errorf("left behind: %s", e.Name())
		}
	}
}

func TestBuildErrorsExplainWhatIsMissing(t *testing.T) {
	for name, c := range map[string]struct {
		variable string
		value    string
		version  string
		wantErr  string
	}{
		"a release without modules": {version: "3.4.23", wantErr: "only 3.5.0 and later"},
		"a version that is a path":  {version: "../../x", wantErr: "only 3.5.0 and later"},
		"no go command":             {variable: "PATH", value: t.TempDir(), wantErr: "executable file not found"},
		"no module source":          {variable: "GOPROXY", value: "off", wantErr: "GOPROXY=off"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GOMODCACHE", t.TempDir())
			if c.variable != "" {
				t.Setenv(c.variable, c.value)
			}
			dir := t.TempDir()
			_, err := Build(t.Context(), Request{Version: c.version, CacheDir: dir})
			if !errors.Is(err, ErrNotBuilt) || !strings.Contains(err.Error(), c.wantErr) ||
				!strings.Contains(err.Error(), "a directory that contains the binaries") {
				t.Errorf("got %v, want ErrNotBuilt with %q and a remedy", err, c.wantErr)
			}
			checkCacheContents(t, dir, "")
		})
	}
}

func TestFailedBuildWithNewerGoNamesTheRemedy(t *testing.T) {
	const compileError = "# google.golang.org/grpc\nserver.go:1:1: undefined: http2.TrailerPrefix"
	for _, c := range []struct {
		goVersion, output string
		wantRemedy        bool
	}{
		{"go1.28.3", compileError, true},
		{"go1.29rc1 X:nodwarf5", compileError, true},
		{"go1.27.5", compileError, false},
		{"go1.28.3", "go: module lookup disabled", false},
	} {
		// Like the go command, this script compiles other packages after the error.
		script := fmt.Sprintf("#!/bin/sh\n[ $1 = env ] && echo '%s' && exit\necho \"$*\n%s\n%s\" >&2\nexit 1\n",
			c.goVersion, c.output, strings.Repeat("net/http\n", keepBytes))
		tools := t.TempDir()
		if err := subprocess.WriteProgram(filepath.Join(tools, "go"), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", tools)
		_, err := Build(t.Context(), Request{Version: "3.6.13", CacheDir: t.TempDir()})
		text := fmt.Sprint(err)
		if !strings.Contains(text, c.output) || strings.Contains(text, "GOTOOLCHAIN=go1.27.0") != c.wantRemedy {
			t.Errorf("%s: got %.300s, want %q and the remedy GOTOOLCHAIN: %t", c.goVersion, text, c.output, c.wantRemedy)
		}
		if !strings.Contains(text, "-tags=http2legacy") {
			t.Errorf("%s: the build lacks the tag that etcd 3.6.13 needs with Go 1.27", c.goVersion)
		}
	}
}

func TestOutputCountsLinesAndKeepsTail(t *testing.T) {
	o := &buildOutput{}
	for _, part := range []string{strings.Repeat("go: x\n", keepBytes), "net/ht", "tp\nlast", " words\n"} {
		if n, err := o.Write([]byte(part)); n != len(part) || err != nil {
			t.Fatalf("got %d, %v, want a complete write", n, err)
		}
	}
	last := strings.TrimSpace(string(o.text))
	if o.lines.Load() != keepBytes+2 || !strings.HasSuffix(last, "go: x\nlast words") || len(last) > keepBytes {
		t.Errorf("got %d lines and %d bytes ending in %q, want a full count and the tail", o.lines.Load(), len(last), last[len(last)-30:])
	}
}

func TestLockIsExclusiveAndCancelable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	seen := &recorder{}
	unlock, err := Lock(t.Context(), path, seen.progress)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancelOnProgress := func(line string) {
		seen.progress(line)
		cancel()
	}
	if _, err := Lock(ctx, path, cancelOnProgress); !errors.Is(err, context.Canceled) {
		t.Errorf("second holder: got %v, want context.Canceled", err)
	}
	if !seen.mentions(path) {
		t.Errorf("got progress %q, want a message about waiting for the lock", seen.lines)
	}
	if err := unlock(); err != nil {
		t.Fatal(err)
	}
	unlock, err = Lock(t.Context(), path, seen.progress)
	if err != nil {
		t.Fatal(err)
	}
	if err := unlock(); err != nil {
		t.Error(err)
	}
}

func TestParseVersion(t *testing.T) {
	for printed, want := range map[string]string{
		"etcd Version: 3.7.3\r\nGit SHA: Not provided (use ./build instead of go build)\n": "3.7.3",
		"etcdutl version: 3.8.0-dev\nAPI version: 3.8\n":                                   "3.8.0-dev",
		"etcdctl version: 3.4.23\nAPI version: 3.4\n":                                      "3.4.23",
	} {
		if got, err := ParseVersion(printed); err != nil || got != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
	if _, err := ParseVersion("hello"); err == nil || !strings.Contains(err.Error(), "hello") {
		t.Errorf("got %v, want an error that quotes the output", err)
	}
}
