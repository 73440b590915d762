//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// Each txtar script in testdata is a shell session. In addition to testscript's built-ins, the scripts can use:
//
//	drill CODE ARGS...   runs etcd-drill, which must exit with this code
//	json                 standard output holds one JSON document and nothing else
//	[engine]             is true if the suite has a container engine
//	$BACKUP              is the path of a snapshot
var _ = Describe("the command line", func() {
	scripts := must(filepath.Glob("testdata/*.txtar"))

	It("has scripts", func() { Expect(len(scripts)).To(BeNumerically(">=", 6)) })

	labels := map[string]Labels{
		"clean.txtar": {"command:clean"},
		"help.txtar":  {"command:help", "command:version"},
		"tools.txtar": {"command:etcdctl", "command:etcdutl"},
	}
	for _, script := range scripts {
		It("passes "+filepath.Base(script), labels[filepath.Base(script)], func(SpecContext) { runScript(script) })
	}
})

func runScript(script string) {
	params := testscript.Params{Files: []string{script}, Setup: func(env *testscript.Env) error {
		env.Setenv("PATH", filepath.Dir(suite.program))
		env.Setenv("HOME", env.WorkDir)
		env.Setenv("ETCD_DRILL_STATE_DIR", filepath.Join(env.WorkDir, "state"))
		env.Setenv("ETCD_DRILL_CACHE_DIR", filepath.Join(env.WorkDir, "cache"))
		env.Setenv("DOCKER_HOST", os.Getenv("DOCKER_HOST"))
		env.Setenv("ETCD_DRILL_RUNTIME", suite.runtime.Name())
		env.Setenv("BACKUP", absolute(kubernetesBackup))
		return nil
	}}
	params.Condition = func(name string) (bool, error) {
		if name != "engine" {
			return false, fmt.Errorf("unknown condition %q", name)
		}
		return suite.runtime.Name() == string(host.Docker), nil
	}
	params.Cmds = map[string]func(*testscript.TestScript, bool, []string){
		"drill": func(ts *testscript.TestScript, _ bool, args []string) {
			err := ts.Exec("etcd-drill", args[1:]...)
			got := 0
			if exit, ok := errors.AsType[*exec.ExitError](err); ok {
				got = exit.ExitCode()
			} else if err != nil {
				ts.Fatalf("%v", err)
			}
			if args[0] != strconv.Itoa(got) {
				ts.Fatalf("exit code %d, want %s", got, args[0])
			}
		},
		"json": func(ts *testscript.TestScript, _ bool, _ []string) {
			decoder := json.NewDecoder(strings.NewReader(ts.ReadFile("stdout")))
			var doc any
			ts.Check(decoder.Decode(&doc))
			if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
				ts.Fatalf("something follows the JSON document: %v", err)
			}
		},
	}
	testscript.RunT(scriptT{}, params)
}

// scriptT lets testscript report to Ginkgo. The scripts skip only if there is no container engine.
type scriptT struct{}

func (scriptT) Skip(...any)                                    { needs.Missing(GinkgoT(), "a container engine") }
func (scriptT) Fatal(args ...any)                              { Fail(fmt.Sprint(args...), 1) }
func (scriptT) FailNow()                                       { Fail("the script failed; its log is above", 1) }
func (scriptT) Log(args ...any)                                { GinkgoWriter.Println(args...) }
func (scriptT) Parallel()                                      {}
func (scriptT) Verbose() bool                                  { return true }
func (t scriptT) Run(_ string, runScript func(t testscript.T)) { runScript(t) }
