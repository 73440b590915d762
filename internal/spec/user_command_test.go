package spec

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestRunbookProgram(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := subprocess.WriteProgram(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	script := "#!/bin/sh\nexit 0\n"
	if err := os.WriteFile("plain.sh", []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	good := write("good.sh", script)
	bare := write("bare.sh", "exit 0\n")
	write("restore.yml", "- hosts: all\n")
	crlf := write("crlf.sh", strings.ReplaceAll(script, "\n", "\r\n"))
	badInterpreter := write("far.sh", "#!/opt/none/bash\n")
	for name, c := range map[string]struct {
		runbook string
		args    []string // expected words after the first, which may be /bin/sh or /usr/bin/env
		wantErr string
	}{
		"script":             {runbook: "good.sh", args: []string{}},
		"no shebang":         {runbook: "./bare.sh", args: []string{bare}},
		"command":            {runbook: "cat restore.yml --check", args: []string{"restore.yml", "--check"}},
		"in $PATH":           {runbook: "true", args: []string{}},
		"env variable":       {runbook: "BACKUP=a ./good.sh restore.yml", args: []string{"BACKUP=a", good, "restore.yml"}},
		"variable, missing":  {runbook: "BACKUP=a ./missing.sh", wantErr: "no such file: ./missing.sh"},
		"variable alone":     {runbook: "BACKUP=a", wantErr: "no command"},
		"directory":          {runbook: dir, wantErr: "is a directory"},
		"not executable":     {runbook: "./plain.sh --fast", wantErr: "chmod +x ./plain.sh"},
		"Windows, arguments": {runbook: "./crlf.sh --fast", wantErr: "CRLF"},
		"Windows":            {runbook: crlf, wantErr: "CRLF"},
		"bad interpreter":    {runbook: badInterpreter, wantErr: "/opt/none/bash"},
		"missing script":     {runbook: "missing.sh", wantErr: "no such file"},
		"no such command":    {runbook: "no-such-program restore.yml", wantErr: "no-such-program"},
		"quotes":             {runbook: `sh -c "exit 0"`, wantErr: "shell syntax"},
	} {
		got, err := ResolveRunbook(c.runbook)
		switch {
		case c.wantErr != "":
			if err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%s: got %q, %v; want an error with %q", name, got, err, c.wantErr)
			}
		case err != nil || !slices.Equal(got[1:], c.args) || !filepath.IsAbs(got[0]):
			t.Errorf("%s: got %q, %v; want an absolute path and %q", name, got, err, c.args)
		}
	}
	if got, err := ResolveRunbook("good.sh"); err != nil || got[0] != good {
		t.Errorf("got %q, %v; want %s", got, err, good)
	}
}

func TestWorkingDir(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.WriteFile("my restore.sh", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"make -f ops.mk restore": dir, "BACKUP=a ./restore.sh": dir, "./restore.sh": "/work", "my restore.sh": "/work", "restore": "/work",
	} {
		if got, err := WorkingDir(command, "/work"); got != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", command, got, err, want)
		}
	}
}

func TestCommandName(t *testing.T) {
	withSpace := filepath.Join(t.TempDir(), "my restore.sh")
	if err := os.WriteFile(withSpace, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"./restore.sh --from /mnt/backups": "restore.sh",
		"TOKEN=secret ./backup.sh":         "backup.sh",
		"env TOKEN=secret ./backup.sh":     "backup.sh",
		withSpace:                          "my restore.sh",
	} {
		if got := CommandName(command); got != want {
			t.Errorf("CommandName(%q) = %q, want %q", command, got, want)
		}
	}
}
