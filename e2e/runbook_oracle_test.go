//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// oracle decides whether a runbook recovers a cluster. It uses plain etcd processes and a plain client, and none of the code that runs or
// judges a drill.
type oracle struct {
	dir     string
	binDir  string
	members []*oracleMember // the last one survives
	keys    []string
	oldID   uint64 // the cluster ID before the disaster
}

type oracleMember struct {
	name, dataDir, clientURL, peerURL string
	process                           *gexec.Session
}

// oracleDisaster is the state in which a runbook finds the cluster. Two of three members are always killed.
type oracleDisaster struct {
	wiped bool // their data is destroyed
	// staleSurvivor is set if the survivor has missed the last writes before the snapshot. A runbook that is meant to restore the snapshot
	// then cannot succeed with the survivor's data instead.
	staleSurvivor bool
}

// newOracle starts a cluster, writes keys, saves a snapshot and causes the disaster.
func newOracle(ctx context.Context, disaster oracleDisaster) *oracle {
	GinkgoHelper()
	o := &oracle{dir: filepath.Dir(tempPath("oracle")), binDir: installEmbeddedEtcd()}
	for _, name := range []string{"m1", "m2", "m3"} {
		o.members = append(o.members, &oracleMember{
			name:      name,
			dataDir:   filepath.Join(o.dir, name),
			clientURL: "http://" + must(loopback.FreeAddress(ctx)),
			peerURL:   "http://" + must(loopback.FreeAddress(ctx)),
		})
	}
	for _, m := range o.members {
		o.start(m)
	}
	victims, survivor := o.members[:2], o.members[2]
	o.write(ctx, "early")
	Eventually(ctx, o.check).WithContext(ctx).Should(Succeed())
	if disaster.staleSurvivor {
		survivor.process.Terminate().Wait(specTimeout)
		o.write(ctx, "late")
	}
	Expect(os.Mkdir(filepath.Dir(o.backup()), 0o700)).To(Succeed())
	save := exec.CommandContext(ctx, filepath.Join(o.binDir, "etcdctl"), "--endpoints", victims[0].clientURL, "snapshot", "save", o.backup())
	output, err := save.CombinedOutput()
	Expect(err).NotTo(HaveOccurred(), "%s", output)
	for _, m := range victims {
		m.process.Kill().Wait(specTimeout)
		if disaster.wiped {
			Expect(os.RemoveAll(m.dataDir)).To(Succeed())
		}
	}
	if disaster.staleSurvivor {
		o.start(survivor)
	}
	return o
}

func (o *oracle) backup() string { return filepath.Join(o.dir, "store", "backup.db") }

// join returns a comma-separated list with one text for each member.
func (o *oracle) join(text func(*oracleMember) string) string {
	var texts []string
	for _, m := range o.members {
		texts = append(texts, text(m))
	}
	return strings.Join(texts, ",")
}

func (o *oracle) initialCluster() string {
	return o.join(func(m *oracleMember) string { return m.name + "=" + m.peerURL })
}

func (o *oracle) flags(m *oracleMember) []string {
	return []string{
		"--name=" + m.name, "--listen-client-urls=" + m.clientURL, "--advertise-client-urls=" + m.clientURL,
		"--listen-peer-urls=" + m.peerURL, "--initial-advertise-peer-urls=" + m.peerURL, "--initial-cluster=" + o.initialCluster(),
	}
}

func (o *oracle) start(m *oracleMember) {
	GinkgoHelper()
	etcd := exec.Command(filepath.Join(o.binDir, "etcd"), append(o.flags(m), "--data-dir="+m.dataDir)...)
	process := must(gexec.Start(etcd, nil, nil))
	DeferCleanup(func() { process.Kill().Wait(specTimeout) })
	m.process = process
}

// request calls do with a client of the member, and with a timeout.
func (m *oracleMember) request(ctx context.Context, do func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.clientURL}, Context: ctx, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // every request has completed
	if err := do(ctx, client); err != nil {
		return fmt.Errorf("%s: %w", m.name, err)
	}
	return nil
}

// write writes keys with the prefix through the first member. Each value equals its key.
func (o *oracle) write(ctx context.Context, prefix string) {
	GinkgoHelper()
	for i := range 10 {
		key := fmt.Sprintf("%s/%d", prefix, i)
		put := func(ctx context.Context, client *clientv3.Client) error {
			response, err := client.Put(ctx, key, key)
			if err == nil {
				o.oldID = response.Header.ClusterId
			}
			return err
		}
		Eventually(ctx, func() error { return o.members[0].request(ctx, put) }).Should(Succeed())
		o.keys = append(o.keys, key)
	}
}

// check returns nil if the members form one cluster: a new write to the first member, and all earlier keys, can be read from each of them.
func (o *oracle) check(ctx context.Context) error {
	probe := fmt.Sprint("probe/", time.Now().UnixNano())
	err := o.members[0].request(ctx, func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Put(ctx, probe, probe)
		return err
	})
	if err != nil {
		return err
	}
	hasKeys := func(ctx context.Context, client *clientv3.Client) error {
		for _, key := range append(slices.Clone(o.keys), probe) {
			response, err := client.Get(ctx, key)
			if err != nil {
				return err
			}
			if len(response.Kvs) != 1 || string(response.Kvs[0].Value) != key {
				return fmt.Errorf("%w: %s", errKeyMissing, key)
			}
		}
		return nil
	}
	for _, m := range o.members {
		if err := m.request(ctx, hasKeys); err != nil {
			return err
		}
	}
	return nil
}

// errKeyMissing means that a linearizable read did not find a key, so waiting longer cannot help.
var errKeyMissing = errors.New("missing key")

// hasOldID reports whether the recovered cluster has the ID from before the disaster.
func (o *oracle) hasOldID(ctx context.Context) bool {
	GinkgoHelper()
	old := o.oldID
	o.write(ctx, "after")
	return o.oldID == old
}

// environment returns the variables that docs/scripts.md promises.
func (o *oracle) environment() []string {
	env := []string{
		"PATH=" + strings.Join([]string{o.binDir, filepath.Dir(suite.program), os.Getenv("PATH")}, string(os.PathListSeparator)),
		"HOME=" + o.dir,
		"DRILL_BACKUP=" + o.backup(),
		"DRILL_STORE=" + filepath.Dir(o.backup()),
		"DRILL_MEMBERS=m1 m2 m3",
		"DRILL_INITIAL_CLUSTER=" + o.initialCluster(),
		"DRILL_ENDPOINTS=" + o.join(func(m *oracleMember) string { return m.clientURL }),
	}
	for _, m := range o.members {
		prefix := "DRILL_" + m.name + "_"
		env = append(env, prefix+"DATA_DIR="+m.dataDir, prefix+"PEER_URL="+m.peerURL, prefix+"CLIENT_URL="+m.clientURL,
			prefix+"FLAGS="+strings.Join(o.flags(m), " "))
		if m.process.ExitCode() < 0 {
			env = append(env, fmt.Sprint(prefix, "PID=", m.process.Command.Process.Pid))
		}
	}
	return env
}

// run runs the runbook, and returns nil if it recovers the cluster. patience limits the wait for the members after it has exited.
func (o *oracle) run(ctx context.Context, runbook string, patience time.Duration) error {
	GinkgoHelper()
	log := must(os.Create(filepath.Join(o.dir, "runbook.log"))) // with a pipe, Wait would also wait for the members
	defer log.Close()                                           //nolint:errcheck // only the script writes to it
	script := exec.CommandContext(ctx, runbook)
	script.Dir = o.dir
	script.Env = o.environment()
	script.Stdout = log
	script.Stderr = log
	script.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	Expect(script.Start()).To(Succeed())
	DeferCleanup(func() { _ = syscall.Kill(-script.Process.Pid, syscall.SIGKILL) }) // the group is gone if no member was started
	if err := script.Wait(); err != nil {
		return fmt.Errorf("run the script: %w", err)
	}
	deadline := time.Now().Add(patience)
	for {
		err := o.check(ctx) // each attempt waits for the members
		if err == nil || errors.Is(err, errKeyMissing) || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}
