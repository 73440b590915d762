package exitcause

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestCause(t *testing.T) {
	for name, c := range map[string]struct {
		code int
		last string
		want string // substring of the cause; empty if etcd failed on its own
	}{
		"full disk":        {1, "fatal: failed to save hard state: write /data/member/wal/0.tmp: no space left on device", "disk is full"},
		"full disk, panic": {2, "panic: failed to write: No space left on device", "disk is full"},
		"full disk, log":   {1, "warn: apply request took too long\n{\"level\":\"fatal\",\"ts\":\"2026-12-2", "suggests a full disk"},
		"killed":           {137, "info: serving client traffic insecurely", "killed externally"},
		"terminated":       {143, "info: closed etcd server", "signal from another process"},
		"stopped itself":   {0, "info: closed etcd server", ""},
		"file limit": {1, "fatal: file descriptor limit of etcd process is too low, and should be at least: " +
			"current open file descriptor limit: 64, expected minimum: 150", "ulimit -n"},
		"thread limit":  {2, "runtime: failed to create new OS thread (have 7 already; errno=11)", "ulimit -u"},
		"out of memory": {2, "fatal error: runtime: out of memory", "memory"},
		"panic":         {2, "panic: freepages: failed to get all reachable pages", ""},
		"etcd quota":    {1, "fatal: etcdserver: mvcc: database space exceeded", ""},
		"invalid flag":  {2, "flag provided but not defined: -nope", ""},
		"segfault":      {139, "", ""},
		"no output":     {1, "", ""},
	} {
		if got := Cause(c.code, c.last).Text; c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCauseOf(t *testing.T) {
	killed := &ExitError{"m1", 137, "info: ready"}
	panicked := &ExitError{"m2", 2, "panic: no such page"}
	full := &ExitError{"m2", 1, "fatal: no space left on device"}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"killed":         {fmt.Errorf("await m1: %w", errors.Join(errors.New("m3 knows no leader"), killed)), "m1: the process was killed"},
		"panicked":       {panicked, ""},
		"both":           {errors.Join(killed, panicked), ""},
		"neither":        {errors.New("no answer"), ""},
		"one is silent":  {errors.Join(&ExitError{"m1", 1, "warn: slow"}, full), "m2: the disk is full"},
		"one is corrupt": {errors.Join(&ExitError{"m1", 1, "fatal: database corrupt"}, full), ""},
	} {
		if got := CauseOf(c.err).Text; c.want == "" && got != "" || !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOverloaded(t *testing.T) {
	for loadavg, want := range map[string]string{
		"27.36 26.83 15.94 5/900 1234\n": "this machine was overloaded (load average 27, CPU count 2)",
		"7.90 26.83 15.94 5/900 1234\n":  "",
		"":                               "",
	} {
		if got := describeOverload(loadavg, 2); got != want {
			t.Errorf("%q: got %q, want %q", loadavg, got, want)
		}
	}
}

func TestACauseHasTheRemedyOfItsShortage(t *testing.T) {
	const output = "write wal: no space left on device"
	for name, cause := range map[string]External{
		"Cause":           Cause(1, output),
		"CauseOf":         CauseOf(&ExitError{Process: "m1", Code: 1, Output: output}),
		"LimitOrFullDisk": LimitOrFullDisk(output),
	} {
		if cause.Remedy != freeDisk {
			t.Errorf("%s: got the remedy %q, want %q", name, cause.Remedy, freeDisk)
		}
	}
}
