//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// faultKind is a fault in a generated outage. The faults are injected in this order.
type faultKind string

const (
	remove          faultKind = "remove from the cluster"
	lag             faultKind = "stop before the last writes"
	misjoin         faultKind = "add again, and start as a new cluster"
	hidePeers       faultKind = "hide the peer URLs and the unit from the operator, as Docker does"
	relocate        faultKind = "move to a new address"
	kill            faultKind = "kill"
	rollBack        faultKind = "roll the database back"
	ruinDatabase    faultKind = "damage the database"
	ruinWAL         faultKind = "damage the WAL"
	wipe            faultKind = "wipe"
	loseHost        faultKind = "lose the host"
	forceNewCluster faultKind = "set --force-new-cluster"
	occupy          faultKind = "run a different etcd on the ports"
	restartEmpty    faultKind = "wipe and restart"
	pause           faultKind = "pause"
	partition       faultKind = "partition"
	isolate         faultKind = "isolate"
)

// faultKinds returns the faults that need no particular cluster. See drawMembershipFault for the others.
func faultKinds() []faultKind {
	return []faultKind{
		lag, relocate, kill, rollBack, ruinDatabase, ruinWAL, wipe, loseHost, forceNewCluster, occupy, restartEmpty, pause, partition, isolate,
	}
}

// plannedFault is a fault and the numbers of the hosts that it is injected on.
type plannedFault struct {
	Kind  faultKind
	Hosts []int
}

func drawFault(random *rand.Rand, hosts int) plannedFault {
	f := plannedFault{Kind: oneOf(random, append(faultKinds(), ruinDatabase, ruinWAL, wipe, restartEmpty)...)}
	f.Hosts = random.Perm(hosts)[:1+random.IntN(hosts)]
	if f.Kind == relocate || f.Kind == occupy {
		f.Hosts = f.Hosts[:1]
	}
	return f
}

// victims returns the hosts that have one of the faults.
func (p outagePlan) victims(kinds ...faultKind) (hosts []int) {
	for _, f := range p.Faults {
		if slices.Contains(kinds, f.Kind) {
			hosts = append(hosts, f.Hosts...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(hosts)))
}

func (p outagePlan) has(kinds ...faultKind) bool { return len(p.victims(kinds...)) > 0 }

// isFair reports whether the faults can be injected, and leave evidence from which the operator can find the writes.
func (p outagePlan) isFair() bool {
	voters := func(hosts []int) int { return len(slices.DeleteFunc(hosts, func(i int) bool { return i >= p.Voters })) }
	canWrite := !p.has(lag) || p.Formation != withDefaults && 2*voters(p.victims(lag)) < p.Voters
	// If nothing remembers the old cluster, one that has restarted empty cannot be told from it.
	isRemembered := !p.has(restartEmpty) || p.Formation != withDefaults &&
		voters(p.victims(lag, rollBack, ruinDatabase, ruinWAL, wipe, loseHost, restartEmpty)) < p.Voters
	hasProxies := p.has(partition, isolate)
	return canWrite && isRemembered && p.isFairToMembership() && len(p.victims(loseHost)) < p.size() &&
		(!hasProxies || p.Formation != withDefaults && p.size() > 1 && !p.has(relocate, occupy)) &&
		(!p.has(relocate) || len(p.victims(relocate)) == 1 && p.Formation != withDefaults) && (!p.has(forceNewCluster) || p.Voters > 1) &&
		(!p.has(forceNewCluster) || p.Formation != withDefaults)
}

// remains is what the faults have left of a member's files.
type remains struct {
	// database and wal are the revisions of the last writes in them, or 0 if they are damaged.
	database, wal int64
	// olderRevision is that of the copy to which the database can be rolled back.
	olderRevision int64
}

func (f *remains) older() int64 {
	if f == nil {
		return 0
	}
	return f.olderRevision
}

func (u *unitNode) database() string { return filepath.Join(u.dataDir, "member/snap/db") }

// recoverable returns the revision up to which the undamaged files certainly hold all writes, or 0.
func (g *generated) recoverable() int64 {
	revision := g.backupRevision
	isWALWhole := g.History == young || g.History == compacted
	hasBase := isWALWhole || g.Backup == afterHistory || g.Backup == atTheEnd
	for _, f := range g.files {
		hasBase = hasBase || f.database > 0
	}
	for _, f := range g.files {
		if revision = max(revision, f.database); hasBase {
			revision = max(revision, f.wal)
		}
	}
	return revision
}

func (g *generated) injectFaults(ctx context.Context) {
	GinkgoHelper()
	for _, i := range g.victims(remove) {
		g.removeMember(ctx, g.hosts[i])
	}
	for _, i := range g.victims(rollBack) {
		if h := g.hosts[i]; g.files[h] != nil {
			h.signal(syscall.SIGSTOP)
			h.put("older.db", must(os.ReadFile(h.database())))
			h.signal(syscall.SIGCONT)
			g.files[h].olderRevision = g.revision - 20 // the commit of the last writes may have been in progress
		}
	}
	for _, i := range g.victims(lag) {
		g.hosts[i].systemctl("stop")
	}
	if g.Missed.Token != "" {
		g.missRestore(ctx)
	}
	g.endLease(ctx)
	g.writeKeys(ctx, 20)
	g.saveIf(ctx, atTheEnd)
	if g.Outvoting.Fate != "" {
		g.outvote(ctx)
	}
	for _, i := range g.victims(misjoin) {
		g.misjoin(ctx, g.hosts[i], i >= g.Voters)
	}
	for _, i := range g.victims(relocate) {
		g.moveHost(ctx, g.hosts[i])
	}
	// All members stop before any restarts empty. Otherwise, etcd itself may overwrite the survivors.
	stopped := g.victims(kill, rollBack, ruinDatabase, ruinWAL, wipe, loseHost, forceNewCluster, occupy, restartEmpty)
	for i, h := range g.hosts {
		if slices.Contains(stopped, i) || 2*len(g.victims(restartEmpty)) > g.Voters {
			h.crash(ctx)
		}
	}
	for _, kind := range faultKinds() {
		for _, i := range g.victims(kind) {
			if h := g.hosts[i]; !g.isGone(h.name) {
				g.inject(ctx, kind, h)
			}
		}
	}
	if g.has(hidePeers) {
		g.network.hidesPeers.Store(true)
		g.isOutside = true
	}
	g.awaitSettled(ctx)
}

func (g *generated) inject(ctx context.Context, kind faultKind, h *unitNode) {
	GinkgoHelper()
	files := g.files[h]
	if files == nil {
		files = &remains{}
	}
	switch kind {
	case lag, relocate, kill:
	case rollBack:
		if files.olderRevision > 0 {
			Expect(os.Rename(filepath.Join(h.home, "older.db"), h.database())).To(Succeed())
			files.database = files.olderRevision
		}
	case ruinDatabase: // a database has no checksum, so only damage to its structure can be found
		g.damage(h.database(), oneOf(g.random, etcdtest.Missing, etcdtest.Empty, etcdtest.Truncated, etcdtest.ZeroedToEnd), 8192)
		files.database = 0
	case ruinWAL:
		names := must(filepath.Glob(filepath.Join(h.dataDir, "member/wal/*.wal")))
		path := names[len(names)-1]
		at := bytes.Index(must(os.ReadFile(path)), fmt.Appendf(nil, "/load/%03d", len(g.ledger)-21-g.random.IntN(15)))
		g.damage(path, oneOf(g.random, etcdtest.Damages()...), max(at, 100))
		files.wal = 0
	case wipe, loseHost, restartEmpty:
		wipeData(h)
		*files = remains{}
		if kind == loseHost {
			delete(g.shells, h.name)
		} else if kind == restartEmpty && g.fixes[[2]string{h.name, forceNewPhrase}] == nil {
			g.restartEmpty(ctx, h)
		}
	case forceNewCluster:
		h.set("ETCD_FORCE_NEW_CLUSTER=true")
		g.fixes[[2]string{h.name, forceNewPhrase}] = func() { h.set("ETCD_FORCE_NEW_CLUSTER=false") }
	case occupy:
		g.fixes[[2]string{h.name, "If it is a different etcd"}] = h.startStray(ctx).kill
	case pause:
		if h.isRunning() && h.listens(ctx) {
			h.signal(syscall.SIGSTOP)
		}
	case partition, isolate:
		var names []string
		for _, i := range g.victims(kind) {
			names = append(names, g.hosts[i].name)
		}
		g.network.block(g.outage, func(r route) bool { return crossesPartition(r, names) || kind == isolate && touchesVictim(r, names) })
	}
}

const forceNewPhrase = "remove all other members"

func (g *generated) damage(path string, kind etcdtest.Damage, at int) {
	GinkgoHelper()
	By(fmt.Sprintf("%s: %s", path, kind))
	Expect(os.WriteFile(path, kind.Apply(g.random, must(os.ReadFile(path)), at), 0o600)).To(Succeed())
	if kind == etcdtest.Missing {
		Expect(os.Remove(path)).To(Succeed())
	}
}

// restartEmpty starts a wiped member with its own settings. If it then serves clients as a cluster of its own, they write to it.
func (g *generated) restartEmpty(ctx context.Context, h *unitNode) {
	GinkgoHelper()
	h.systemctl("start")
	if h != g.hosts[0] || g.Formation != oneByOne || g.has(occupy) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	key := "/separate/" + h.name
	// It panics as soon as the old leader reaches it.
	if _, err := g.shells[h.name].run(ctx, "exec etcd-drill etcdctl --endpoints "+h.clientURL+" put "+key+" written"); err == nil {
		g.separate[key] = h.name
	}
}

// moveHost gives a member a new peer URL in its own settings only.
func (g *generated) moveHost(ctx context.Context, h *unitNode) {
	GinkgoHelper()
	wasRunning := h.isRunning()
	g.hasMoved = true
	h.systemctl("stop")
	h.peerURL = "http://" + must(loopback.FreeAddress(ctx))
	h.set("ETCD_LISTEN_PEER_URLS=" + h.peerURL)
	h.set("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + h.peerURL)
	if wasRunning {
		h.systemctl("start")
		g.awaitSettled(ctx)
	}
}

// startStray starts an unrelated etcd on a member's addresses.
func (u *unitNode) startStray(ctx context.Context) *ownNode {
	GinkgoHelper()
	stray := &ownNode{user: u.user, name: "stray", etcd: u.etcd, dataDir: tempPath("stray"), peerURL: u.peerURL, clientURL: u.clientURL}
	stray.flags = []string{"--initial-cluster=stray=" + u.peerURL, "--initial-cluster-token=stray"}
	DeferCleanup(stray.kill)
	stray.start()
	stray.write(ctx, "stray")
	return stray
}
