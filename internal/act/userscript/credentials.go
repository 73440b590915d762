package userscript

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// Credentials gives the user's scripts access to a secured cluster: the member and client certificates as files, and the root login.
type Credentials struct {
	Security *harness.Security // nil without TLS
	Root     harness.Login     // zero without authentication
	Dir      string            // directory for the certificate files; removed with the run
}

// Places wraps a Placer so that each member reads its certificates from a subdirectory of c.Dir.
func (c Credentials) Places(places harness.Placer) harness.Placer {
	return certificatePlacer{Placer: places, dir: c.Dir}
}

type certificatePlacer struct {
	harness.Placer
	dir string
}

// Place implements harness.Placer.
func (c certificatePlacer) Place(name string) (harness.Place, error) {
	place, err := c.Placer.Place(name)
	place.FilesDir = filepath.Join(c.dir, name)
	return place, err
}

// Write writes certificates for the members and for a client. It returns the environment variables with the client's certificate paths
// and the root login. Without TLS, it does nothing.
func (c Credentials) Write(places harness.Placer, members []harness.Seat) (env []string, err error) {
	if c.Security == nil {
		return nil, nil
	}
	for _, seat := range members {
		place, err := c.Places(places).Place(seat.Name)
		if err != nil {
			return nil, err
		}
		files, err := c.Security.MemberFiles(seat, place)
		if err != nil {
			return nil, err
		}
		if err := writeFiles(place.FilesDir, files); err != nil {
			return nil, err
		}
	}
	authority, certificate, key, err := c.Security.ClientFiles(cmp.Or(c.Root.User, "client"))
	if err != nil {
		return nil, err
	}
	caFile, certFile, keyFile := c.ClientFiles()
	files := map[string][]byte{filepath.Base(caFile): authority, filepath.Base(certFile): certificate, filepath.Base(keyFile): key}
	if err := writeFiles(filepath.Dir(caFile), files); err != nil {
		return nil, err
	}
	for variable, path := range map[string]string{"CACERT": caFile, "CERT": certFile, "KEY": keyFile} {
		env = append(env, "DRILL_"+variable+"="+path, "ETCDCTL_"+variable+"="+path) // etcdctl reads ETCDCTL_*
	}
	if c.Root.User != "" {
		env = append(env, "DRILL_USER="+c.Root.User, "DRILL_PASSWORD="+c.Root.Password)
	}
	return env, nil
}

// ClientFiles returns the paths at which Write puts the CA's certificate, and the client's certificate and key.
func (c Credentials) ClientFiles() (ca, cert, key string) {
	dir := filepath.Join(c.Dir, "client")
	return filepath.Join(dir, "ca.pem"), filepath.Join(dir, "client.pem"), filepath.Join(dir, "client-key.pem")
}

// Secrets returns the strings to mask besides the password: each line of the private keys.
func (c Credentials) Secrets() (secrets []string) {
	for _, path := range glob.In(c.Dir, "*/*-key.pem") {
		text, err := bounded.ReadFile(path, bounded.Text)
		if err != nil {
			continue
		}
		for line := range strings.Lines(string(text)) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "-----") {
				secrets = append(secrets, line)
			}
		}
	}
	return secrets
}

func writeFiles(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("write certificates: %w", err)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return fmt.Errorf("write certificates: %w", err)
		}
	}
	return nil
}
