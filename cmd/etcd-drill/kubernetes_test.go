package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/act/apiserver"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestMissingAPIServerFailsEarly(t *testing.T) {
	other := filepath.Join(t.TempDir(), "other")
	if err := subprocess.WriteProgram(other, []byte("#!/bin/sh\necho other v1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", "") // package apiserver searches it
	proc := newProcess(t)
	backup{name: "a.db", values: "abc"}.write(t, proc.dir)
	open := "open " + proc.path("a.db")
	for line, want := range map[string]string{
		open + " --kube-apiserver 1.36":     "https://dl.k8s.io/v1.36.0/bin/linux/",
		open + " --kube-apiserver " + other: other,
		"rehearse --kubernetes":             "https://dl.k8s.io/VERSION/bin/linux/",
	} {
		err := execute(proc, line)
		if !errors.Is(err, apiserver.ErrNoBinary) || !strings.Contains(err.Error(), want) || exitCode(t.Context(), err) != exitNoVerdict {
			t.Errorf("%s: got %v, want ErrNoBinary with %q", line, err, want)
		}
	}
	if left, err := filepath.Glob(proc.runsDir()); err != nil || left != nil {
		t.Errorf("got %q, %v; want no run directory", left, err)
	}
}
