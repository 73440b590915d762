package apiserver

import (
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

const (
	testKey     = "q8Zr+3vK/1mXo0Tb7YhNw5EuLd2CjPa9GsVf4RiB6kM="
	validConfig = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aescbc:
      keys:
      - name: key1
        secret: ` + testKey + "\n"
)

// echoingServer is a stand-in for a kube-apiserver that fails with its EncryptionConfiguration in the message, as klog prints it.
const echoingServer = `#!/bin/sh
PATH=/usr/bin:/bin
for arg; do case $arg in --encryption-provider-config=*) config=${arg#*=};; esac; done
echo 'E0101 00:00:00.000000 1 run.go:72] "command failed" err=<'
printf '\terror while parsing file:\n'
awk '{ print "\t" $0 }' "$config"
echo ' >'
base64 <"$config" | tr -d '\n'
exit 1
`

// malformedConfig is validConfig with one replacement.
type malformedConfig struct {
	old, new string
	reason   string // expected substring of the error when a real kube-apiserver is used
}

func malformedConfigs() map[string]malformedConfig {
	return map[string]malformedConfig{
		"no kind":              {"kind: EncryptionConfiguration\n", "", "kind"},
		"no apiVersion":        {"apiVersion: apiserver.config.k8s.io/v1\n", "", "apiVersion"},
		"wrong kind":           {"EncryptionConfiguration", "EncryptionConfiguraton", "EncryptionConfiguraton"},
		"only the key":         {validConfig, testKey, "not an EncryptionConfiguration"},
		"empty":                {validConfig, "", "empty"},
		"tab":                  {"        secret", "\tsecret", "line 9"},
		"key as an alias":      {"secret: " + testKey, "secret: *" + testKey[9:43], "invalid YAML"},
		"unrendered template":  {testKey, "{{ " + testKey + " }}", "invalid YAML"},
		"wrong tag":            {"secret: ", "secret: !!int ", "invalid YAML"},
		"wrong key length":     {testKey, testKey[:28], "secret"},
		"invalid base64":       {testKey, testKey[:20] + "!" + testKey[20:], "base64"},
		"unknown field":        {"secret: ", "secrte: ", "secrte"},
		"key in a field name":  {"secret: " + testKey, "secret:" + testKey + ": x", "unknown field"},
		"key as a resource":    {"[secrets]", "[" + testKey + "]", "resources"},
		"key as the kind":      {"EncryptionConfiguration", testKey, "no kind"},
		"two providers in one": {"  - aescbc:\n", "  - identity: {}\n    aescbc:\n", "more than one provider"},
		"duplicate field":      {"name: key1\n", "name: key1\n        secret: " + testKey + "\n", "already set"},
		"list instead of text": {testKey, "[" + testKey + "]", "cannot unmarshal"},
	}
}

// startupFailure starts a server that must fail, and returns the contents of the files that it left behind, along with the error.
func startupFailure(t *testing.T, program, config string) (files string, failure error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "encryption.yaml")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	server, failure := Start(t.Context(), Config{
		Binary:     program,
		RunID:      harness.NewRunID(),
		Dir:        dir,
		Log:        filepath.Join(dir, "log"),
		Etcd:       Etcd{URLs: []string{"unix://" + filepath.Join(dir, "no-etcd")}},
		Encryption: path,
	})
	if failure == nil {
		failure = errors.Join(server.WaitReady(t.Context(), ReadyTimeout), server.Stop())
	}
	entries, err := os.ReadDir(dir)
	if err != nil || failure == nil {
		t.Fatalf("got startup error %v and ReadDir error %v, want only a startup error", failure, err)
	}
	for _, entry := range entries {
		content, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			t.Fatal(err)
		}
		files += string(content)
	}
	return files, failure
}

// requireNoKey fails if the text contains eight consecutive characters of the key, or of its base64 encoding.
func requireNoKey(t *testing.T, text string) {
	t.Helper()
	forms := []string{testKey}
	for offset := range 3 {
		forms = append(forms, base64.RawStdEncoding.EncodeToString([]byte(testKey[offset:])))
	}
	for _, form := range forms {
		for i := range len(form) - 7 {
			if strings.Contains(text, form[i:i+8]) {
				t.Fatalf("key material %q is in:\n%.1500s", form[i:i+8], text)
			}
		}
	}
}

func TestMalformedEncryptionConfigurationLeaksNoKey(t *testing.T) {
	program := filepath.Join(t.TempDir(), "kube-apiserver")
	if err := subprocess.WriteProgram(program, []byte(echoingServer), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range malformedConfigs() {
		t.Run(name, func(t *testing.T) {
			files, err := startupFailure(t, program, strings.Replace(validConfig, c.old, c.new, 1))
			requireNoKey(t, err.Error()+files)
			if !strings.Contains(err.Error(), "--encryption-provider-config") && !strings.Contains(err.Error(), "error while parsing file") {
				t.Errorf("the error gives no reason: %v", err)
			}
		})
	}
}
