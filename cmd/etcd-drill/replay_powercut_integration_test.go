//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
)

// The situations and the outcomes of a trial.
const (
	ordinaryCut      = "outside a compaction"
	compactionCut    = "during a compaction"
	afterFailedStart = "after a failed start"
	afterStart       = "after a start"
	afterServing     = "after serving clients"

	asItIs    = "usable as it is"
	inFull    = "recovered in full"
	withHoles = "recovered with holes"
	suspected = "used with a warning about lost keys"
	refused   = "refused"
)

// cutTrial is a member after a power cut.
type cutTrial struct {
	t         *testing.T
	dir       string
	situation string
	// etcd is the binary that applies the entries, or empty for the embedded etcd.
	etcd string
	// ledger has the acknowledged requests that are in the WAL.
	ledger writeLedger
	// whole also has those that the WAL has lost.
	whole writeLedger
	// failed has the request during which etcd has crashed on the corrupt file, if any.
	failed writeLedger
}

// cutPlan is what a seed determines about a trial.
type cutPlan struct {
	powerCut
	walStep                    int
	duringCompaction, restarts bool
	// random draws the lost writes, and the requests after a restart.
	random *rand.Rand
}

func drawCutPlan(r *pageRecording, seed uint64) cutPlan {
	p := cutPlan{duringCompaction: seed%5 == 0, restarts: seed%4 == 3, random: rand.New(rand.NewPCG(seed, 0))}
	p.powerCut = r.drawPowerCut(p.random, p.duringCompaction)
	p.walStep = p.last
	if p.random.IntN(5) == 0 { // the WAL has lost its end too
		p.walStep = p.first + p.random.IntN(p.last-p.first+1)
	}
	return p
}

func newCutTrial(t *testing.T, r *pageRecording, p cutPlan) *cutTrial {
	c := &cutTrial{t: t, situation: ordinaryCut, ledger: r.ledger[:r.steps[p.walStep].acknowledged]}
	c.etcd = os.Getenv(damageEtcdEnv)
	c.whole = r.ledger[:r.steps[p.last].acknowledged]
	c.dir = r.writeMember(t, r.damage(p.random, p.powerCut), p.walStep)
	if p.duringCompaction {
		c.situation = compactionCut
	}
	if p.restarts {
		c.restart(p.random)
	}
	t.Logf("%s, WAL up to step %d, %s", p.powerCut, p.walStep, c.situation)
	return c
}

// restart starts etcd on the files, as a service manager would. If it runs, clients may use it.
func (c *cutTrial) restart(random *rand.Rand) {
	// etcd can loop on a corrupt file, and then uses ever more memory. Killing one that is merely slow is a valid trial too.
	const patience = 10 * time.Second
	m := launchSoleMember(c.t, c.dir)
	defer m.stopWithin(patience)
	if c.situation = afterFailedStart; m.waitUntilServing(c.t.Context(), patience) != nil {
		return
	}
	w := newCutWorkload(c.t, random, c.ledger)
	isStateKnown := len(c.ledger) == len(c.whole) // otherwise, the database may be ahead of the WAL
	if c.situation = afterStart; random.IntN(3) == 0 || !isStateKnown || w.tryConnect(m) != nil {
		return
	}
	for range 1 + random.IntN(30) {
		if w.write() != nil {
			break
		}
	}
	c.situation = afterServing
	c.ledger = w.ledger
	c.failed = w.failed
}

// replay runs the command. The output file must exist exactly if it succeeds.
func (c *cutTrial) replay(args ...string) (result replayResult) {
	t := c.t
	output := filepath.Join(filepath.Dir(c.dir), "recovered.db")
	if c.etcd != "" {
		args = append(args, "--etcd", c.etcd)
	}
	command := program(t, append([]string{"replay", c.dir, "--save", output, "-w", "json"}, args...)...)
	command.Env = append(command.Env, userdir.StateVariable+"="+t.TempDir())
	var stderr bytes.Buffer
	command.Stderr = &stderr
	text, _ := command.Output() // the exit code is checked below
	_, statErr := os.Stat(output)
	want := 1
	if statErr == nil {
		want = 0
	}
	if err := json.Unmarshal(text, &result); err != nil || command.ProcessState.ExitCode() != want {
		t.Fatalf("got %v, want exit code %d\n%s%s", command.ProcessState, want, text, &stderr)
	}
	return result
}

// recover follows what replay prints, and checks the result.
func (c *cutTrial) recover() (outcome string, result replayResult) {
	t := c.t
	path := filepath.Join(c.dir, "member/snap/db")
	before, err := os.ReadFile(path)
	succeed(t, err)
	result = c.replay()
	if result.File != "" && len(result.MissingRevisions) > 0 {
		t.Error("a result with holes was saved without the flag")
	}
	if len(result.Remedies) > 0 && strings.Contains(result.Remedies[0].Command, "--allow-missing-keys") {
		if result = c.replay("--allow-missing-keys"); result.File == "" || result.Complete {
			t.Fatalf("the printed command gives %+v", result)
		}
	}
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the corrupt file has changed (%v)", err)
	}
	if result.File == "" {
		t.Log("refused: ", result.Error)
		return refused, result
	}
	t.Logf("revision %d, base %d, holes %v, %d in doubt, %q", result.Revision, result.BaseRevision, result.MissingRevisions, result.InDoubt,
		result.Doubt)
	// The manual says that a loss can go undetected in a database whose last entries no WAL has.
	isUnaudited := len(c.whole) > len(c.ledger) && !result.Salvaged && result.Entries == 0
	if isUnaudited && !result.Complete && hasWarning(result, "may have lost keys") {
		return suspected, result
	}
	c.compare(result)
	switch {
	case len(result.MissingRevisions) > 0:
		return withHoles, result
	case result.Salvaged:
		return inFull, result
	}
	return asItIs, result
}

func hasWarning(result replayResult, text string) bool {
	return slices.ContainsFunc(result.Warnings, func(warning string) bool { return strings.Contains(warning, text) })
}

// compare checks a saved file against the ledger.
func (c *cutTrial) compare(result replayResult) {
	t := c.t
	if result.Revision > c.ledger.state(0).revision {
		c.ledger = slices.Concat(c.ledger, c.failed)
	}
	got, want := readSnapshotState(t, result.File), c.ledger.state(0)
	// A database can be ahead of a WAL that has lost its end, and a result with holes can leave out the last entries.
	isAhead := !result.Salvaged && result.BaseRevision >= want.revision && len(c.whole) > len(c.ledger)
	if isAhead {
		want = c.whole.state(result.Revision)
	} else if result.InDoubt > 0 {
		want = c.ledger.state(result.Revision)
	}
	if result.Revision != want.revision {
		t.Fatalf("got revision %d, want %d", result.Revision, want.revision)
	}
	hasHoles := len(result.MissingRevisions) > 0
	for key, k := range want.keys {
		saved, exists := got.keys[key]
		isAnnounced := slices.ContainsFunc(result.MissingRevisions, func(r holes.Range) bool {
			return r.From <= k.modified && k.modified <= r.To
		})
		if hasHoles || c.situation == afterServing { // a lost key that is written again starts at version 1
			saved.created, saved.version = k.created, k.version
		}
		if isAhead && len(saved.value) == len(k.value) { // without the WAL, nothing shows a torn value, as the manual says
			saved.value = k.value
		}
		if exists && saved != k {
			t.Errorf("%s has a wrong state from revision %d, want that of revision %d", key, saved.modified, k.modified)
		} else if !exists && !isAnnounced {
			t.Errorf("%s from revision %d is missing", key, k.modified)
		}
	}
	for key, k := range got.keys {
		if _, exists := want.keys[key]; !exists {
			t.Errorf("%s from revision %d is back", key, k.modified)
		}
		if k.lease != 0 && got.ttls[k.lease] == 0 {
			t.Errorf("the lease of %s is missing", key)
		}
	}
	if isAhead || result.InDoubt > 0 { // the revision does not show which leases and roles to expect
		return
	}
	if !hasWarning(result, "leases is lost") {
		c.compareLeases(got.ttls, want.ttls)
	}
	if !slices.Equal(got.roles, slices.Sorted(slices.Values(want.roles))) {
		t.Errorf("got the roles %v, want %v", got.roles, want.roles)
	}
}

// compareLeases also accepts the effect of a request that the WAL has lost, because the page with the leases may have it.
func (c *cutTrial) compareLeases(got, want map[int64]int64) {
	last := c.whole.state(0).ttls
	for _, id := range slices.Concat(slices.Collect(maps.Keys(got)), slices.Collect(maps.Keys(want))) {
		if got[id] != want[id] && got[id] != last[id] {
			c.t.Errorf("lease %x has the TTL %d, want %d", id, got[id], want[id])
		}
	}
}

func readSnapshotState(t *testing.T, path string) *ledgerState {
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	succeed(t, err)
	defer db.Close() //nolint:errcheck // read-only
	s := writeLedger{}.state(0)
	succeed(t, db.View(func(tx *bolt.Tx) error {
		succeed(t, tx.Bucket([]byte("lease")).ForEach(func(_, value []byte) error {
			var lease leasepb.Lease
			err := proto.Unmarshal(value, &lease)
			s.ttls[lease.GetID()] = lease.GetTTL()
			return err
		}))
		succeed(t, tx.Bucket([]byte("authRoles")).ForEach(func(name, _ []byte) error { s.roles = append(s.roles, string(name)); return nil }))
		return tx.Bucket([]byte("key")).ForEach(func(revision, value []byte) error {
			var kv mvccpb.KeyValue
			err := proto.Unmarshal(value, &kv)
			s.keys[string(kv.Key)] = ledgerKey{
				value: string(kv.Value), created: kv.CreateRevision, modified: kv.ModRevision, version: kv.Version, lease: kv.Lease,
			}
			if isTombstone := len(revision) == 18; isTombstone {
				delete(s.keys, string(kv.Key))
			}
			return err
		})
	}))
	return s
}
