package docker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/moby/moby/client"
)

var errNoContext = errors.New("the context does not exist or has no Docker endpoint")

// contextEngine returns the client options for the current Docker context, which is set by $DOCKER_CONTEXT or "docker context use". It
// returns nil for the default context. It reads the Docker CLI's files (cli/context/store).
func contextEngine() ([]client.Opt, error) {
	configDir := os.Getenv("DOCKER_CONFIG")
	if configDir == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return nil, nil //nolint:nilerr // without a home directory, there is no context
		}
		configDir = filepath.Join(home, ".docker")
	}
	var config struct{ CurrentContext string }
	if text, err := os.ReadFile(filepath.Join(configDir, "config.json")); err == nil {
		_ = json.Unmarshal(text, &config) // a corrupt file selects the default context
	}
	name := cmp.Or(os.Getenv("DOCKER_CONTEXT"), config.CurrentContext)
	if name == "" || name == "default" {
		return nil, nil
	}
	// The Docker CLI stores a context in directories that are named after the SHA-256 digest of the context's name.
	sum := sha256.Sum256([]byte(name))
	id := hex.EncodeToString(sum[:])
	metaPath := filepath.Join(configDir, "contexts", "meta", id, "meta.json")
	text, err := os.ReadFile(metaPath)
	var meta struct {
		Endpoints struct{ Docker struct{ Host string } }
	}
	if err == nil {
		err = json.Unmarshal(text, &meta)
	}
	if err != nil || meta.Endpoints.Docker.Host == "" {
		cause := errNoContext
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			cause = fmt.Errorf("read %s: %w", metaPath, err)
		}
		return nil, &ConnectError{
			Host:  "docker context " + name,
			Kind:  ErrNoEngine,
			Cause: cause,
			Hint:  "select a different context with docker context use, or set DOCKER_HOST",
		}
	}
	tlsOptions := contextTLS(filepath.Join(configDir, "contexts", "tls", id, "docker"))
	return append([]client.Opt{client.WithHost(meta.Endpoints.Docker.Host)}, tlsOptions...), nil
}

// contextTLS returns the client options for the certificates in a Docker context's TLS directory, or nil if there are none.
func contextTLS(tlsDir string) []client.Opt {
	existingPath := func(name string) string {
		if _, err := os.Stat(filepath.Join(tlsDir, name)); err != nil {
			return ""
		}
		return filepath.Join(tlsDir, name)
	}
	ca := existingPath("ca.pem")
	cert := existingPath("cert.pem")
	key := existingPath("key.pem")
	if ca == "" && cert == "" && key == "" {
		return nil
	}
	return []client.Opt{client.WithTLSClientConfig(ca, cert, key)}
}
