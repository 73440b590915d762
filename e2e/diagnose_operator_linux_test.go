package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// outage is a cluster of systemd units, a record of its writes, and an operator who does only what diagnose prints.
type outage struct {
	cluster ownCluster
	hosts   []*unitNode
	// shells holds a shell for each host that still exists, by member name. They share a working directory, so no file needs to be copied.
	shells map[string]userShell
	backup string
	// repair does what the given condition leaves to the operator, such as fixing the network.
	repair map[diagnose.Condition]func()

	mu     sync.Mutex
	ledger map[string]int64 // the revision of every acknowledged write, by its key, which is also its value
	host   string           // where the operator is logged in

	seen     []diagnose.Condition
	restored bool
}

// startOutage starts the members as units, writes to them and saves a backup.
func startOutage(ctx context.Context, cluster ownCluster) *outage {
	GinkgoHelper()
	o := &outage{cluster: cluster, shells: map[string]userShell{}, ledger: map[string]int64{}, backup: tempPath("backup.db")}
	o.host = cluster[len(cluster)-1].name
	o.repair = map[diagnose.Condition]func(){}
	for _, n := range cluster {
		o.addHost(n).systemctl("start")
	}
	o.hosts[0].write(ctx, "first")
	Expect(fetch.Save(ctx, o.hosts[0].client(ctx), o.backup)).To(Succeed())
	for _, h := range o.hosts {
		h.write(ctx, "ready") // every member has published its client URL
	}
	return o
}

func (o *outage) addHost(n *ownNode) *unitNode {
	GinkgoHelper()
	n.flags = append(n.flags, "--unsafe-no-fsync=false")
	h := newUnit(n)
	shell := n.shell("BACKUP=" + o.backup)
	shell.env[0] = strings.Replace(shell.env[0], "PATH=", "PATH="+filepath.Join(n.home, "systemd")+":", 1)
	shell.dir = filepath.Dir(o.backup)
	o.shells[n.name] = shell
	o.hosts = append(o.hosts, h)
	return h
}

// underLoad injects a fault while clients are writing.
func (o *outage) underLoad(ctx context.Context, inject func()) {
	GinkgoHelper()
	loadCtx, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	for _, h := range o.hosts {
		client := must(harness.DialContext(ctx, h.clientURL, h.access))
		wg.Go(func() {
			defer client.Close() //nolint:errcheck // every request has completed
			for i := 0; await.Pause(loadCtx, 5*time.Millisecond) == nil; i++ {
				key := fmt.Sprintf("/load/%s/%d", h.name, i)
				if response, err := client.Put(loadCtx, key, key); err == nil {
					o.mu.Lock()
					o.ledger[key] = response.Header.Revision
					o.mu.Unlock()
				}
			}
		})
	}
	o.awaitWrites(ctx, 60)
	inject()
}

// awaitWrites waits until more than the given number of further writes have been acknowledged.
func (o *outage) awaitWrites(ctx context.Context, more int) {
	GinkgoHelper()
	acknowledged := func() int {
		o.mu.Lock()
		defer o.mu.Unlock()
		return len(o.ledger)
	}
	Eventually(ctx, acknowledged).Should(BeNumerically(">", acknowledged()+more))
}

func (o *outage) currentHost() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.host
}

func (o *outage) isGone(host string) bool {
	_, exists := o.shells[host]
	return host != "" && !exists
}

// diagnose runs a diagnose command on a host, and checks that its exit code matches its result.
func (o *outage) diagnose(ctx context.Context, host, command string) (d diagnose.Diagnosis) {
	GinkgoHelper()
	o.mu.Lock()
	o.host = host
	o.mu.Unlock()
	out := must(o.shells[host].run(ctx, command+" --manifest-dir none -w json; echo $?"))
	end := strings.LastIndex(out, "}") + 1
	Expect(json.Unmarshal([]byte(out[:end]), &d)).To(Succeed())
	code := map[diagnose.Condition]string{diagnose.Healthy: "0", diagnose.Unknown: "2"}[d.Condition]
	if code == "" {
		code = "1"
	}
	Expect(strings.TrimSpace(out[end:])).To(Equal(code))
	if !slices.Contains(o.seen, d.Condition) {
		o.seen = append(o.seen, d.Condition)
	}
	return d
}

// recover follows the advice until the cluster is healthy. It starts on the given host.
func (o *outage) recover(ctx context.Context, host string) {
	GinkgoHelper()
	const plain = "etcd-drill diagnose"
	first, command := host, plain
	for range 30 {
		d := o.diagnose(ctx, host, command)
		if d.Condition == diagnose.Healthy {
			return
		}
		cause := d.Condition
		if cause == diagnose.Partition {
			Expect(d.Steps).To(ContainElement(HaveField("Text", ContainSubstring(networkAdvice))))
		}
		if host != first && blamesNetwork(d) {
			cause = diagnose.Partition
		}
		if repair := o.repair[cause]; repair != nil {
			repair()
			delete(o.repair, cause)
		}
		command = plain
		acted := false
		for _, step := range o.applicable(d.Steps) {
			switch {
			case step.On == "" && strings.HasPrefix(step.Script, plain):
				command = step.Script
			case step.On == "":
				o.paste(ctx, host, step.Script)
				acted = acted || !strings.Contains(step.Script, "tar -czf")
			case !acted && command == plain:
				host, command = step.On, step.Script
			}
		}
		if command == plain {
			o.awaitSettled(ctx)
		}
	}
	Fail(fmt.Sprint("the advice has not led to a healthy cluster: ", o.seen))
}

// networkAdvice is part of the step that tells the operator to fix the network.
const networkAdvice = "every member can reach"

// blamesNetwork reports whether the member on this host is running, and the advice for that case is to fix the network.
func blamesNetwork(d diagnose.Diagnosis) bool {
	return slices.ContainsFunc(d.Members, func(m diagnose.Member) bool { return m.Local && m.State == diagnose.NoQuorum }) &&
		slices.ContainsFunc(d.Steps, func(s diagnose.Step) bool { return strings.Contains(s.Text, networkAdvice) })
}

// applicable returns the steps that have commands for the operator, who follows the instructions for hosts that are gone for good.
func (o *outage) applicable(steps []diagnose.Step) (chosen []diagnose.Step) {
	const goneForGood = "is gone for good"
	needsGoneHost := slices.ContainsFunc(steps, func(s diagnose.Step) bool { return o.isGone(s.On) })
	remaining := slices.DeleteFunc(slices.Clone(o.cluster), func(n *ownNode) bool { return o.isGone(n.name) })
	listsMembers := len(remaining) < len(o.cluster) &&
		slices.ContainsFunc(steps, func(s diagnose.Step) bool { return strings.Contains(s.Text, goneForGood+", add `--member") })
	for _, step := range steps {
		if listsMembers {
			step.Script = strings.ReplaceAll(step.Script, "etcd-drill restore ", "etcd-drill restore --member "+remaining.memberList()+" ")
		}
		if step.Script != "" && !o.isGone(step.On) && (!step.Alternative || needsGoneHost && strings.Contains(step.Text, goneForGood)) {
			chosen = append(chosen, step)
		}
	}
	return chosen
}

// paste runs a script twice. If it restores the member, the other hosts then run the command that restore has printed.
func (o *outage) paste(ctx context.Context, host, script string) {
	GinkgoHelper()
	script = strings.ReplaceAll(script, "etcd-drill restore ", "etcd-drill restore --yes ") // there is no terminal on which to confirm
	o.restored = o.restored || strings.Contains(script, "etcd-drill restore ")
	out := must(o.shells[host].run(ctx, script))
	must(o.shells[host].run(ctx, script))
	if next := regexp.MustCompile(`(?m)^etcd-drill restore .*`).FindString(out); next != "" {
		for _, h := range o.hosts {
			if h.name != host && !o.isGone(h.name) && strings.Contains(o.cluster.memberList(), h.peerURL) {
				must(o.shells[h.name].run(ctx, next))
			}
		}
	}
}

// awaitSettled waits until every member that is running responds at its peer URL, and then for the time of an election.
func (o *outage) awaitSettled(ctx context.Context) {
	for _, h := range o.hosts {
		Eventually(ctx, func() bool { return !h.isRunning() || h.listens(ctx) }).Should(BeTrue())
	}
	await.Sleep(ctx, time.Second)
}

// lostWrites returns the number of acknowledged writes that are missing. It checks that all members have the same data.
func (o *outage) lostWrites(ctx context.Context) (lost int) {
	GinkgoHelper()
	var first map[string]int64
	for _, h := range o.hosts {
		if !h.isRunning() {
			continue
		}
		revisions := map[string]int64{}
		for _, kv := range must(h.client(ctx).Get(ctx, "/load/", clientv3.WithPrefix())).Kvs {
			Expect(kv.Value).To(Equal(kv.Key))
			revisions[string(kv.Key)] = kv.ModRevision
		}
		if first == nil {
			first = revisions
			h.write(ctx, "last")
		}
		Expect(revisions).To(Equal(first), "the data of %s", h.name)
	}
	for key, revision := range o.ledger {
		if first[key] != revision {
			lost++
		}
	}
	return lost
}

// signal sends a signal to the unit's etcd.
func (u *unitNode) signal(signal syscall.Signal) {
	GinkgoHelper()
	pid := must(strconv.Atoi(strings.TrimSpace(string(must(os.ReadFile(filepath.Join(u.home, "systemd", "pid")))))))
	Expect(syscall.Kill(pid, signal)).To(Succeed())
}

// crash kills the unit's etcd, and waits until it has exited.
func (u *unitNode) crash(ctx context.Context) {
	GinkgoHelper()
	if u.isRunning() {
		u.signal(syscall.SIGKILL)
	}
	Eventually(ctx, u.isRunning).Should(BeFalse())
}
