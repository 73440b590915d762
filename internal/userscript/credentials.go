package userscript

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Credentials give programs of the user what members and clients have: certificates as files, and the login of the user root.
type Credentials struct {
	Security *harness.Security // nil without TLS
	Root     harness.Login     // zero without authentication
	Dir      string            // a folder for the files, which goes with the run
}

// Places returns the same places, at which members find their certificates in the folder.
func (c Credentials) Places(places harness.Placer) harness.Placer { return certified{places, c.Dir} }

type certified struct {
	harness.Placer
	dir string
}

// Place implements harness.Placer.
func (c certified) Place(name string) (harness.Place, error) {
	place, err := c.Placer.Place(name)
	place.FilesDir = filepath.Join(c.dir, name)
	return place, err
}

// Write writes the certificates of these members and of a client, and returns the variables that name them.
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
	dir := filepath.Join(c.Dir, "client")
	if err := writeFiles(dir, map[string][]byte{"ca.pem": authority, "client.pem": certificate, "client-key.pem": key}); err != nil {
		return nil, err
	}
	for variable, file := range map[string]string{"CACERT": "ca.pem", "CERT": "client.pem", "KEY": "client-key.pem"} {
		path := filepath.Join(dir, file)
		env = append(env, "DRILL_"+variable+"="+path, "ETCDCTL_"+variable+"="+path) // etcdctl reads the second
	}
	if c.Root.User != "" {
		env = append(env, "DRILL_USER="+c.Root.User, "DRILL_PASSWORD="+c.Root.Password)
	}
	return env, nil
}

// Secrets returns what must not be in the log of a program: the password, and each line of a key.
func (c Credentials) Secrets() (secrets []string) {
	if c.Root.Password != "" {
		secrets = append(secrets, c.Root.Password)
	}
	keys, _ := filepath.Glob(filepath.Join(c.Dir, "*", "*-key.pem")) // the pattern is valid
	for _, path := range keys {
		text, err := os.ReadFile(path)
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
