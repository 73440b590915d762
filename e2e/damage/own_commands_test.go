//go:build e2e

package damage_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// commandEnv makes the test binary act as a backup or restore command, which forwards its variables to this URL in the running test. The
// commands and the functions thus share their code, and the test sees what either has restored.
const commandEnv = "DAMAGE_TEST_COMMAND"

// forwardCommand returns the command's exit code.
func forwardCommand(url string) int {
	variables := map[string]string{}
	for _, variable := range os.Environ() {
		if name, text, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "DRILL_") {
			variables[name] = text
		}
	}
	response, err := http.Post(url, "application/json", bytes.NewReader(value(json.Marshal(variables))))
	must(err)
	defer response.Body.Close() //nolint:errcheck // it only reads
	value(io.Copy(os.Stderr, response.Body))
	if response.StatusCode != http.StatusOK {
		return 1
	}
	return 0
}

// serveCommands returns the paths of two scripts that call the code.
func serveCommands(t *testing.T, code *ownCode) (backup, restore string) {
	script := func(name string, run func(env map[string]string) error) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var env map[string]string
			must(json.NewDecoder(r.Body).Decode(&env))
			if err := run(env); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		}))
		t.Cleanup(server.Close)
		path := filepath.Join(t.TempDir(), name)
		must(subprocess.WriteProgram(path, fmt.Appendf(nil, "#!/bin/sh\n%s=%s exec %q\n", commandEnv, server.URL, value(os.Executable())), 0o700))
		return path
	}
	backup = script("save.sh", func(env map[string]string) error {
		member := clientv3.Config{
			Endpoints: []string{env["DRILL_ENDPOINTS"]},
			TLS:       clientTLS(env["DRILL_CACERT"], env["DRILL_CERT"], env["DRILL_KEY"]),
		}
		return code.save(t.Context(), member, env["DRILL_STORE"])
	})
	restore = script("restore.sh", func(env map[string]string) error {
		code.password = env["DRILL_PASSWORD"]
		return code.restore(t.Context(), drilltest.RestoreRequest{
			Backup:         env["DRILL_STORE"],
			DataDir:        env["DRILL_DATA_DIR"],
			WALDir:         env["DRILL_WAL_DIR"],
			Name:           env["DRILL_NAME"],
			PeerURL:        env["DRILL_PEER_URL"],
			InitialCluster: env["DRILL_INITIAL_CLUSTER"],
			Token:          env["DRILL_TOKEN"],
			Bump:           value(strconv.ParseUint(env["DRILL_BUMP"], 10, 64)),
		})
	})
	return backup, restore
}
