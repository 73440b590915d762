package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// newProcess returns a process with only the given variables, an empty working directory, no input, and files for its output. A test that
// needs none of these can use the zero value.
func newProcess(t *testing.T, env ...string) *process {
	t.Helper()
	streams := t.TempDir()
	create := func(name string) *os.File {
		file, err := os.Create(filepath.Join(streams, name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = file.Close() }) // the content is discarded
		return file
	}
	return &process{stdin: create("stdin"), stdout: create("stdout"), stderr: create("stderr"), env: env, dir: t.TempDir()}
}

// writeFiles writes files to a directory.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// written returns what has been written to a stream of newProcess.
func written(t *testing.T, stream *os.File) string {
	t.Helper()
	text, err := os.ReadFile(stream.Name())
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// execute runs a space-separated command line in the test's own process, and returns the command's error.
func execute(proc *process, line string) error {
	root := newRoot(proc)
	root.SetArgs(strings.Fields(line))
	return root.Execute()
}

// runInProcess does what the binary does, except for handling signals, and requires the exit code. It is much faster than program. The
// working directory has the files, and the runtime is "process".
func runInProcess(t *testing.T, files map[string]string, code int, args ...string) (stdout, stderr string) {
	t.Helper()
	proc := newProcess(t, envRuntime+"=process")
	proc.args = append([]string{"etcd-drill"}, args...)
	writeFiles(t, proc.dir, files)
	job, execute := prepareJob(proc)
	got := job.runAndReport(t.Context(), execute)
	stdout, stderr = written(t, proc.stdout), written(t, proc.stderr)
	if got != code {
		t.Fatalf("%q: got exit code %d, want %d\n%s%s", args, got, code, stdout, stderr)
	}
	return stdout, stderr
}

// usageErrorOf returns the standard error of a command line that must be a usage error.
func usageErrorOf(t *testing.T, files map[string]string, args ...string) string {
	t.Helper()
	_, stderr := runInProcess(t, files, exitUsage, args...)
	return stderr
}

func TestVariablesAreFoundByTheirWholeName(t *testing.T) {
	t.Parallel()
	proc := process{env: []string{"A=first", "AB=other", "EMPTY=", "A=b=c"}}
	for name, want := range map[string]string{"A": "b=c", "EMPTY": "", "B": ""} {
		if got, isSet := proc.lookupEnv(name); got != want || isSet != (name != "B") {
			t.Errorf("$%s: got %q, and isSet is %t; want %q", name, got, isSet, want)
		}
	}
}
