//go:build integration

package replay

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// recordings has clusters of one and of three members, each with a complete and with a purged WAL.
type recordings [4]recording

// recordClusters records each cluster in the subdirectory that is named after its index.
func recordClusters(t *testing.T, dir string) (all recordings) {
	var recorders sync.WaitGroup
	for i := range all { // a fatal error ends only its goroutine
		recorders.Go(func() { all[i] = recordCluster(t, filepath.Join(dir, strconv.Itoa(i)), 1+i/2*2, i%2 == 1) })
	}
	if recorders.Wait(); t.Failed() {
		t.FailNow()
	}
	return all
}

// damage returns the oracle for a damaged copy of one cluster.
func (r recordings) damage(t *testing.T, seed uint64) *oracle {
	return newOracle(t, rand.New(rand.NewPCG(seed, 0)), r[seed%uint64(len(r))])
}

// storedDamage describes the files of the fixture.
type storedDamage struct {
	Clusters recordings
	// Started records whether a live etcd started on the damaged files, by the oracle's notes about the damage.
	Started map[string]bool
}

func storedSeeds() []uint64 {
	return []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20}
}

func recordDamage(t *testing.T, dir string) {
	stored := storedDamage{Clusters: recordClusters(t, dir), Started: map[string]bool{}}
	for _, seed := range storedSeeds() {
		o := stored.Clusters.damage(t, seed)
		damage := fmt.Sprint(o.notes)
		o.checkStart(t, func(t *testing.T, dataDir string, commit uint64) bool {
			stored.Started[damage] = etcdStarts(t, dataDir, commit)
			return stored.Started[damage]
		})
	}
	etcdtest.WriteValue(t, dir, stored)
}

// TestRandomDamage damages the stored files of real clusters, and follows what replay prints. See oracle for what it expects. It also
// requires the exact results. It starts no member, which would connect to the recorded addresses of its peers.
func TestRandomDamage(t *testing.T) {
	t.Parallel()
	dir := etcdtest.Fixture(t, "damage/clusters", *updateFixtures, func(dir string) { recordDamage(t, dir) })
	stored := etcdtest.ReadValue[storedDamage](t, dir)
	for i := range stored.Clusters {
		stored.Clusters[i].dir = filepath.Join(dir, strconv.Itoa(i))
	}
	for _, seed := range storedSeeds() {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			o := stored.Clusters.damage(t, seed)
			started, isRecorded := stored.Started[fmt.Sprint(o.notes)]
			o.checkReplay(t, Options{})
			o.checkStart(t, func(t *testing.T, _ string, _ uint64) bool {
				if !isRecorded {
					t.Fatal("the fixture does not record whether etcd starts after this damage. Run this test with -update-fixtures")
				}
				return started
			})
			etcdtest.Golden(t, fmt.Sprintf("damage/seed-%02d", seed), *update || *updateFixtures, o.notes...)
		})
	}
}

// checkReplay runs a replay and every command that it prints.
func (o *oracle) checkReplay(t *testing.T, options Options) {
	result, err := replayed(t, options, o.paths...)
	t.Logf("got revision %d, the doubt %q and the error %v", result.Revision, result.Doubt, err)
	results := []Result{result}
	if err != nil {
		o.note(t, "error: %q", kindsOf(err))
		results = nil
		for _, remedy := range result.Remedies {
			if len(remedy.paths) > 0 {
				results = append(results, follow(t, options, remedy))
			} else {
				results = append(results, Result{File: remedy.Base, Base: remedy.Base, Revision: remedy.Revision})
			}
		}
		if !IsFailure(err) && !errors.Is(err, ErrNoWAL) && !errors.Is(err, recovery.ErrNotBackup) {
			t.Errorf("the replay could not run: %v", err)
		}
	}
	var reached int64
	for _, saved := range results {
		o.note(t, "result: revision %d, base %q, complete %t, salvaged %t, holes %v, in doubt %d, witnesses %v",
			saved.Revision, saved.Base, saved.Complete, saved.Salvaged, saved.MissingRevisions, saved.InDoubt, saved.CheckedAgainst)
		if len(saved.MissingRevisions) > 0 {
			o.checkHoles(t, saved)
			continue
		}
		if maps.Equal(keyspaceOf(t, saved.File), o.States[saved.Revision]) {
			reached = max(reached, saved.Revision)
			continue
		}
		// The manual says that a changed byte goes undetected in a base that cannot be compared with anything.
		if !o.altered[saved.Base] || len(saved.CheckedAgainst) > 0 {
			t.Errorf("the file from %q differs from the ledger at revision %d", saved.Base, saved.Revision)
		} else if !errors.Is(err, ErrDiffers) { // otherwise, the other side's command must do
			reached = max(reached, saved.Revision)
		}
	}
	if want := o.recoverable(); reached < want {
		t.Errorf("the commands reach revision %d, but %d can be recovered", reached, want)
	}
	if shown := o.shownRevision(); result.Complete && result.Revision < shown {
		t.Errorf("revision %d is called complete, but the inputs show revision %d", result.Revision, shown)
	}
	if len(o.damaged) == 0 && len(o.given) > len(o.Members)/2 && (!result.Complete || result.Revision != o.Revision) {
		t.Errorf("got an incomplete result for undamaged files from a majority, which reached revision %d", o.Revision)
	}
}

// kindsOf returns the sentinel errors that an error wraps.
func kindsOf(err error) []error {
	kinds := []error{
		ErrGap, ErrCorrupt, ErrForeign, ErrDiffers, ErrShort, ErrHoles, ErrNoWAL, salvage.ErrUnproven, recovery.ErrNotBackup, recovery.ErrEmpty,
		recovery.ErrNoHash, recovery.ErrBadHash, recovery.ErrNotBolt, recovery.ErrTruncated, recovery.ErrBadStructure, recovery.ErrInconsistent,
	}
	return slices.DeleteFunc(kinds, func(kind error) bool { return !errors.Is(err, kind) })
}

// checkHoles requires that a result lacks only the keys that it announces, and that all others are current.
func (o *oracle) checkHoles(t *testing.T, saved Result) {
	got, want := keyspaceOf(t, saved.File), o.States[saved.Revision]
	for key, k := range want {
		isAnnounced := slices.ContainsFunc(saved.MissingRevisions, func(r holes.Range) bool { return r.From <= k.Modified && k.Modified <= r.To })
		if _, exists := got[key]; !exists && !isAnnounced {
			t.Errorf("%s from revision %d is missing", key, k.Modified)
		}
	}
	for key, k := range got {
		if k.Modified != want[key].Modified || k.Value != want[key].Value && !o.altered[saved.Base] {
			t.Errorf("%s from revision %d differs from the ledger at revision %d", key, k.Modified, saved.Revision)
		}
	}
}

// keyspaceOf returns the keys in a database, with the TTLs of their leases.
func keyspaceOf(t *testing.T, path string) keyspace {
	t.Helper()
	db, err := bolt.Open(path, 0o400, &bolt.Options{ReadOnly: true})
	check(t, err)
	defer func() { check(t, db.Close()) }()
	keys := keyspace{}
	check(t, db.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, value []byte) error {
			var kv mvccpb.KeyValue
			var lease leasepb.Lease
			err := proto.Unmarshal(value, &kv)
			err = errors.Join(err, proto.Unmarshal(tx.Bucket([]byte("lease")).Get(binary.BigEndian.AppendUint64(nil, uint64(kv.Lease))), &lease))
			keys[string(kv.Key)] = keyState{string(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, lease.GetTTL()}
			if bytes.HasSuffix(revision[17:], []byte("t")) {
				delete(keys, string(kv.Key))
			}
			return err
		})
	}))
	return keys
}

// checkStart compares the prediction for a member, a damaged one if there is any, with what etcd does according to starts.
// It reports whether an answer is missing. None is needed for a corrupt database, on which a member must not start anyway.
func (o *oracle) checkStart(t *testing.T, starts func(t *testing.T, dataDir string, commit uint64) bool) (isUnknown bool) {
	member := o.given[0]
	for _, name := range o.given {
		if slices.ContainsFunc(o.damaged, func(path string) bool { return strings.HasPrefix(path, filepath.Join(o.root, name)) }) {
			member = name
		}
	}
	layout := memberfiles.At(filepath.Join(o.root, member), "")
	if !layout.HasWAL() {
		return false // etcd would create or join a cluster, depending on its settings
	}
	worker := withTools(Options{}, nil).Worker
	files, err := memberfiles.Read(layout, func(path string) (recovery.Source, error) { return offline.Examine(t.Context(), worker, path) })
	check(t, err)
	answer, reason := files.WouldStart()
	commit := files.WAL.Startup.Commit
	files.Close()
	if answer == memberfiles.Unknown {
		o.note(t, "%s would start: unknown, corrupt database %t", member, files.Database.IsCorrupt())
		return !files.Database.IsCorrupt()
	}
	o.note(t, "%s would start: %t", member, answer == memberfiles.Yes)
	if started := starts(t, filepath.Join(o.root, member), commit); started != (answer == memberfiles.Yes) {
		t.Errorf("%s: etcd started = %t, but the answer is %v (%s)", member, started, answer, reason)
	}
	return false
}

// etcdStarts reports whether etcd starts on a data directory and applies the committed entries. That changes the member's files.
func etcdStarts(t *testing.T, dataDir string, commit uint64) bool {
	member := filepath.Base(dataDir)
	// The seeds share the addresses of their peers, none of which runs. This member listens elsewhere.
	s := newServer(t, member, dataDir)
	metrics := newServer(t, "", "").clientURL
	s.start(t, "--listen-metrics-urls="+metrics, "--initial-cluster="+member+"="+s.peerURL, "--unsafe-no-fsync")
	defer s.stop(syscall.SIGKILL)
	started := false
	until(t, "etcd", func(ctx context.Context) error {
		select {
		case <-s.exited:
			return nil
		default:
		}
		err := hasApplied(ctx, metrics, commit)
		started = err == nil
		return err
	})
	return started
}

var appliedMetric = regexp.MustCompile(`(?m)^etcd_server_proposals_applied_total (\d+)$`)

// hasApplied returns nil if etcd is up and has applied an index. The metric is 0 until etcd has applied an entry after its snapshot.
func hasApplied(ctx context.Context, url string, index uint64) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", nil)
	if err != nil {
		return err
	}
	response, err := new(http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(response.Body)
	match := appliedMetric.FindSubmatch(body)
	if err = errors.Join(err, response.Body.Close()); err != nil || match == nil {
		return errors.Join(err, errors.New("there is no metric"))
	}
	if applied, _ := strconv.ParseUint(string(match[1]), 10, 64); applied > 0 && applied < index {
		return fmt.Errorf("it has applied index %d of %d", applied, index)
	}
	return nil
}
