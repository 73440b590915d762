package host_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/host"
)

// ETCD_DRILL_IMAGE, ETCD_DRILL_BINARY and the first release's Program field still select the etcd to run.
func TestDeprecatedEtcdSettings(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "etcd")
	if err := os.WriteFile(binary, []byte("an etcd"), 0o600); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	const image = "example.org/etcd:v3.6.16"
	for name, c := range map[string]struct {
		config host.Config
		etcd   string
		choice host.Choice // empty if the settings conflict
	}{
		"nothing set":                   {host.Config{}.WithDefaults("", ""), "", host.Auto},
		"an image":                      {host.Config{}.WithDefaults(image, ""), image, host.Docker},
		"a binary":                      {host.Config{}.WithDefaults("", binary), binary, host.Process},
		"both":                          {host.Config{}.WithDefaults(image, binary), image, ""},
		"both, on Docker":               {host.Config{Choice: host.Docker}.WithDefaults(image, binary), image, host.Docker},
		"both, as processes":            {host.Config{Choice: host.Process}.WithDefaults(image, binary), binary, host.Process},
		"both, on Kubernetes":           {host.Config{Choice: host.Kube}.WithDefaults(image, binary), "", host.Kube},
		"Etcd already set":              {host.Config{Etcd: "3.6.16"}.WithDefaults(image, ""), "3.6.16", host.Auto},
		"Program is an etcd":            {host.Config{Program: binary}.WithDefaults("", ""), binary, host.Process},
		"Program is an etcd, on Docker": {host.Config{Program: binary, Choice: host.Docker}.WithDefaults("", ""), binary, ""},
		"Program is the fault helper":   {host.Config{Program: self}.WithDefaults("", ""), "", host.Auto},
	} {
		choice, err := c.config.Settled()
		if c.config.Etcd != c.etcd || choice != c.choice || (c.choice == "") != errors.Is(err, host.ErrChoice) {
			t.Errorf("%s: got etcd %q, choice %q, %v, want %q, %q", name, c.config.Etcd, choice, err, c.etcd, c.choice)
		}
	}
}

func TestDeprecatedProgramFieldSelectsEtcd(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "etcd")
	if err := os.WriteFile(binary, []byte("#!/bin/sh\necho etcd Version: 3.6.99\n"), 0o700); err != nil { //nolint:gosec // it is run
		t.Fatal(err)
	}
	if err := os.WriteFile(
		filepath.Join(filepath.Dir(binary), "etcdutl"),
		[]byte("#!/bin/sh\necho etcdutl version: 3.6.99\n"),
		0o700,
	); err != nil { //nolint:gosec // it is run
		t.Fatal(err)
	}
	runtime, err := host.Open(t.Context(), host.Config{Choice: host.Process, Program: binary, CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.Close() //nolint:errcheck // test cleanup
	if prepared, err := runtime.Prepare(t.Context(), ""); err != nil || prepared.Version != "3.6.99" {
		t.Errorf("got %+v, %v, want version 3.6.99", prepared, err)
	}
}
