package docker

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"
)

func TestContextEngine(t *testing.T) {
	configDir := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(configDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sum := sha256.Sum256([]byte("colima"))
	t.Setenv("DOCKER_CONFIG", configDir)
	t.Setenv("DOCKER_CONTEXT", "")
	t.Setenv("DOCKER_HOST", "")
	if options, err := contextEngine(); len(options) != 0 || err != nil {
		t.Errorf("without a context: got %d options, %v, want none", len(options), err)
	}
	write("config.json", `{"currentContext": "colima"}`)
	write("contexts/meta/"+hex.EncodeToString(sum[:])+"/meta.json",
		`{"Name": "colima", "Endpoints": {"docker": {"Host": "unix:///home/a/.colima/docker.sock", "SkipTLSVerify": false}}}`)
	options, err := contextEngine()
	if err != nil {
		t.Fatal(err)
	}
	engine, err := client.New(options...)
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close() //nolint:errcheck // never connected
	if host := engine.DaemonHost(); host != "unix:///home/a/.colima/docker.sock" {
		t.Errorf("got host %s, want the context's socket", host)
	}
	t.Setenv("DOCKER_CONTEXT", "gone")
	if _, err := contextEngine(); !errors.Is(err, ErrNoEngine) || !strings.Contains(err.Error(), "docker context gone") {
		t.Errorf("got %v, want ErrNoEngine with the context name", err)
	}
}
