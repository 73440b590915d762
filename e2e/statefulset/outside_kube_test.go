//go:build kube

package statefulset

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// These tests reach the members with --port-forward, because this machine cannot resolve their names.

const serviceURL = "https://etcd-client:2379"

func TestTheOperatorPagesTestPasses(t *testing.T) {
	c := startClusterIn(t, "etcd-test")
	output, err := c.run("env", "KUBE_CONTEXT="+c.kubectl("config", "current-context"),
		"go", "-C", "../../docs/examples/operator", "test", "-count=1", "-v")
	c.check(err)
	if !strings.Contains(output, "--- PASS: TestRecovery") {
		t.Errorf("the test did not run:\n%s", output)
	}
}

func TestRestoreFromOutside(t *testing.T) {
	for token, want := range map[string]report.Result{"new": report.Passed, "etcd-cluster": report.Failed} {
		t.Run(token, func(t *testing.T) {
			c := startCluster(t)
			finish := c.observeFromOutside()
			c.etcdctl("etcd-0", "snapshot", "save", backup)
			c.restoreAll(token)
			r := finish(want)
			repeatsID := slices.ContainsFunc(r.Verdict.Findings, func(f verdict.Finding) bool { return f.Kind == verdict.StaleID })
			if repeatsID != (want == report.Failed) {
				t.Errorf("got the findings %+v", r.Verdict.Findings)
			}
		})
	}
}

func TestForcedClusterWithASurvivorThatLags(t *testing.T) {
	for want, flags := range map[report.Result][]string{report.Passed: nil, report.Failed: {"--max-lost=0"}} {
		t.Run(string(want), func(t *testing.T) {
			c := startCluster(t)
			finish := c.observeFromOutside(flags...)
			missed := c.leaveFirstMemberBehind()
			c.forceFirstMember()
			c.addMember(1)
			c.addMember(2)
			if v := finish(want).Verdict; v.Outcome != verdict.Intact || v.Loss.Writes < missed {
				t.Errorf("got %s with %d lost writes, want intact data with at least %d", v.Outcome, v.Loss.Writes, missed)
			}
		})
	}
}

func TestGrowthToFiveMembers(t *testing.T) {
	c := startCluster(t)
	finish := c.observeFromOutside("--members=5", "--max-lost=0")
	c.addMember(3)
	c.addMember(4)
	if members := finish(report.Passed).Verdict.Compared.Members; members != 5 {
		t.Errorf("got %d compared members, want 5", members)
	}
}

func TestCheckFromOutside(t *testing.T) {
	c := startCluster(t)
	c.etcdctl("etcd-0", "put", "key", "value")
	out := t.TempDir()
	output, err := c.fromOutside("check", serviceURL, "--runtime=process", "--out", out).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	if r := c.readReport(out); r.Result() != report.Passed || r.Verdict.Compared.Keys != 1 {
		t.Errorf("want one verified key:\n%s", output)
	}
}

// fromOutside returns a command of etcd-drill that reaches the cluster through the API server.
func (c cluster) fromOutside(args ...string) *exec.Cmd {
	dir := filepath.Join(c.tlsDir, "etcd-client-tls")
	args = append(args, "--port-forward", "--kubeconfig", c.kubeconfig,
		"--cacert", dir+"/ca.crt", "--cert", dir+"/tls.crt", "--key", dir+"/tls.key")
	return exec.CommandContext(c.t.Context(), os.Getenv("ETCD_DRILL_PROGRAM"), args...)
}

// observeFromOutside starts an observation, as fixture.Observe does. finish ends it, and expects a result.
func (c cluster) observeFromOutside(flags ...string) (finish func(want report.Result) report.Report) {
	c.t.Helper()
	out := c.t.TempDir()
	cmd := c.fromOutside(append([]string{"observe", serviceURL, "-", "--write-to-it", "--out", out}, flags...)...)
	cmd.Stderr = c.t.Output()
	requests, err := cmd.StdinPipe()
	c.check(err)
	stdout, err := cmd.StdoutPipe()
	c.check(err)
	c.check(cmd.Start())
	c.t.Cleanup(func() { _ = cmd.Wait() }) // the response has the result
	responses := json.NewDecoder(stdout)
	var response struct {
		Result report.Result
		Error  string
	}
	if err := responses.Decode(&response); err != nil || response.Error != "" {
		c.t.Fatalf("observe did not start: %v %s", err, response.Error)
	}
	return func(want report.Result) report.Report {
		c.t.Helper()
		_, err := io.WriteString(requests, "finish\n")
		c.check(err)
		c.check(responses.Decode(&response))
		if response.Result != want {
			c.t.Fatalf("got the result %s, want %s: %s", response.Result, want, response.Error)
		}
		return c.readReport(out)
	}
}

func (c cluster) readReport(dir string) (r report.Report) {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "report.json"))
	c.check(err)
	c.check(json.Unmarshal(text, &r))
	c.t.Logf("outage: %s, lost writes: %d", r.RTO.Total, r.Verdict.Loss.Writes)
	return r
}
