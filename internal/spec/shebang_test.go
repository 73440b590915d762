package spec

import (
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestScriptsAreCheckedBeforeTheyRun(t *testing.T) {
	for text, accepted := range map[string]bool{
		"#!/usr/bin/env sh\ntrue\n":                        true,
		"#! /bin/sh\t-e\ntrue\n":                           true,
		"#!/usr/bin/env -S sh -e\ntrue\n":                  true,
		"#!/usr/bin/env -S A=b sh\ntrue\n":                 true,
		"#!/usr/bin/env -S -u NAME sh\ntrue\n":             true,
		"#!/usr/bin/env -S PATH=/opt/bin missing\ntrue\n":  true,
		"#!/bin/sh\ncat <<EOF\nHTTP/1.1 200 OK\r\nEOF\n":   true,
		"#!/bin/cat\nother interpreters may accept it\r\n": true,
		"":                                true,
		"#!/usr/bin/env sh -e\ntrue\n":    runtime.GOOS != "linux",
		"#!/usr/bin/env sh\r\ntrue\r\n":   false,
		"#!/usr/bin/env -S sh -e\r\n":     false,
		"#!/bin/sh -e\r\ntrue\r\n":        false,
		"#!/bin/sh \r\ntrue\r\n":          false,
		"#!/bin/sh\rtrue\r":               false,
		"#!/bin/sh\nset -e\r\ntrue\r\n":   false,
		"set -e\r\ntrue\r\n":              false,
		"\ufeff#!/bin/sh\ntrue\n":         false,
		"\xff\xfe#\x00!\x00/\x00b\x00":    false,
		"#\x00!\x00/\x00b\x00":            false,
		"#!/usr/bin/env missing\n":        false,
		"#!/usr/bin/env -S missing -e\n":  false,
		"#!/usr/bin/env -Smissing -e\n":   false,
		"#!/usr/bin/env -S A=b missing\n": false,
		"#!/usr/bin/env\ntrue\n":          false,
		"#!\ntrue\n":                      false,
		"#!/bin\ntrue\n":                  false,
		"#!/etc/passwd\nnot executable\n": false,
	} {
		path := filepath.Join(t.TempDir(), "script")
		if err := subprocess.WriteProgram(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		for _, command := range []string{path, "A=b " + path + " --fast"} {
			_, err := ResolveCommand("--verify", command)
			if (err == nil) != accepted || err != nil && !strings.HasPrefix(err.Error(), "--verify") {
				t.Errorf("%q: got %v, want accepted = %t", text, err, accepted)
			}
		}
	}
}
