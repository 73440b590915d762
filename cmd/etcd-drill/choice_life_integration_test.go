//go:build integration

package main

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// modelRecord is a put, a deletion if value is empty, or a bump's placeholder if key is empty too.
type modelRecord struct {
	revision, created, version int64
	key, value                 string
}

// modelStore is the state of a simulated cluster.
type modelStore struct {
	records             []modelRecord
	revision, compacted int64
	lineage             []int // identifies every write that has led to this state
	hasLostData         bool  // it was emptied or most keys were deleted, and nobody has restored it
	wasEmptied          bool
}

func (s modelStore) clone() modelStore {
	s.records, s.lineage = slices.Clone(s.records), slices.Clone(s.lineage)
	return s
}

// liveAt returns the last put of each key that exists at a revision.
func (s modelStore) liveAt(revision int64) map[string]modelRecord {
	live := map[string]modelRecord{}
	for _, r := range s.records {
		switch {
		case r.revision > revision:
		case r.value == "":
			delete(live, r.key)
		default:
			live[r.key] = r
		}
	}
	return live
}

func (s *modelStore) compact(revision int64) {
	s.compacted = max(s.compacted, revision)
	live := s.liveAt(s.compacted)
	s.records = slices.DeleteFunc(s.records, func(r modelRecord) bool { return r.revision <= s.compacted && r.key != "" && live[r.key] != r })
}

// modelBackup is a file, and the truth about it.
type modelBackup struct {
	name      string
	store     modelStore
	member    uint64
	saved     time.Time
	isCorrupt bool
}

func (b modelBackup) isSound() bool { return !b.isCorrupt && !b.store.hasLostData }

// life is the generated history of a cluster and its backup job.
type life struct {
	random   *rand.Rand
	store    modelStore
	member   uint64
	writes   int
	compacts bool
	backups  []modelBackup // oldest first
	isDead   bool          // the job has stopped
	hasIDs   bool          // the names include the cluster ID
	story    []string
}

func drawLife(seed uint64) *life {
	random := rand.New(rand.NewPCG(seed, 0))
	l := &life{random: random, store: modelStore{revision: 1}, member: 1}
	l.compacts, l.hasIDs, l.isDead = random.IntN(2) == 0, random.IntN(2) == 0, random.IntN(5) == 0
	const day = 24 * time.Hour
	gap := []time.Duration{day, day, 3 * day, 7 * day}[random.IntN(4)]
	count := int(time.Duration(70+random.IntN(80)) * day / gap)
	end := time.Now().Add(-time.Duration(random.Int64N(int64(gap))))
	if l.isDead {
		end = end.Add(-4 * gap).Add(-time.Duration(random.IntN(60)) * day)
	}
	for range 80 {
		l.put(fmt.Sprint("key/", l.writes))
	}
	for left := count - 1; left >= 0; left-- {
		isEventful := len(l.backups) > 0 && (random.IntN(10) == 0 || left < 3 && random.IntN(2) == 0)
		l.drawEvent(isEventful)
		l.work()
		l.save(end.Add(-time.Duration(left)*gap), len(l.backups) > 0 && random.IntN(8) == 0)
	}
	var kept []modelBackup
	for i, b := range l.backups {
		if i%20 == 0 || i >= count-8 {
			kept = append(kept, b)
		}
	}
	l.backups = kept
	return l
}

func (l *life) tell(event string) { l.story = append(l.story, fmt.Sprint(len(l.backups), ": ", event)) }

func (l *life) drawEvent(isEventful bool) {
	n := len(l.backups)
	switch {
	case l.store.hasLostData:
		if isEventful || n >= 4 && l.backups[n-4].store.hasLostData {
			l.restore(0)
		}
	case !isEventful:
	case l.random.IntN(3) == 0:
		l.restore(l.random.IntN(3))
	case l.random.IntN(2) == 0:
		l.tell("emptied")
		l.store = modelStore{revision: 1, hasLostData: true, wasEmptied: true}
	default:
		l.tell("mass deletion")
		for _, key := range l.keys()[5:] {
			l.write(modelRecord{key: key})
		}
		l.store.hasLostData = true
	}
}

// restore restores the last sound backup, or an earlier one.
func (l *life) restore(back int) {
	sound := slices.DeleteFunc(slices.Clone(l.backups), func(b modelBackup) bool { return !b.isSound() })
	from := sound[max(len(sound)-1-back, 0)]
	l.store = from.store.clone()
	if l.random.IntN(2) == 0 { // a new token
		l.member++
	}
	bump := []int64{0, 1_000_000_000, 321_000_070_000 + int64(l.writes)*10_000}[l.random.IntN(3)]
	if bump > 0 {
		l.store.revision += bump
		l.store.records = append(l.store.records, modelRecord{revision: l.store.revision})
		l.store.compact(l.store.revision)
	}
	l.tell(fmt.Sprintf("restore of %s as member %d with bump %d", from.name, l.member, bump))
}

func (l *life) keys() []string { return slices.Sorted(maps.Keys(l.store.liveAt(l.store.revision))) }

// work creates one key, changes a few, and may delete one.
func (l *life) work() {
	l.put(fmt.Sprint("key/", l.writes))
	keys := l.keys()
	for range l.random.IntN(6) {
		l.put(keys[l.random.IntN(len(keys))])
	}
	if len(keys) > 80 {
		l.write(modelRecord{key: keys[l.random.IntN(len(keys))]})
	}
	if l.compacts {
		l.store.compact(l.store.revision - 1 - l.random.Int64N(3))
	}
}

func (l *life) put(key string) {
	previous := l.store.liveAt(l.store.revision)[key]
	created := cmp.Or(previous.created, l.store.revision+1)
	l.write(modelRecord{key: key, value: fmt.Sprint(l.writes), created: created, version: previous.version + 1})
}

func (l *life) write(r modelRecord) {
	l.store.revision++
	r.revision = l.store.revision
	l.store.records = append(l.store.records, r)
	l.store.lineage = append(l.store.lineage, l.writes)
	l.writes++
}

func (l *life) save(at time.Time, isCorrupt bool) {
	name := at.UTC().Format("etcd-20060102T150405Z")
	if l.hasIDs {
		name += fmt.Sprintf("-c1d%xfeedfacecafe", l.member)
	}
	l.backups = append(l.backups, modelBackup{name: name + ".db", store: l.store.clone(), member: l.member, saved: at, isCorrupt: isCorrupt})
}

// writeBackups creates the files, as etcd would have saved them.
func (l *life) writeBackups(t *testing.T, dir, peerURL string) {
	t.Helper()
	g := NewWithT(t)
	for _, b := range l.backups {
		path := filepath.Join(dir, b.name)
		db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(errors.Join(db.Update(func(tx *bolt.Tx) error { return b.fill(tx, peerURL) }), db.Close())).To(Succeed())
		appendSnapshotChecksum(t, path)
		if b.isCorrupt {
			data, err := os.ReadFile(path)
			g.Expect(err).NotTo(HaveOccurred())
			data[len(data)-1] ^= 1
			g.Expect(os.WriteFile(path, data[:[]int{len(data), 12 << 10}[l.random.IntN(2)]], 0o600)).To(Succeed())
		}
		if l.random.IntN(2) == 0 {
			compress(t, path)
		}
		g.Expect(os.Chtimes(path, b.saved, b.saved)).To(Succeed())
	}
}

func (b modelBackup) fill(tx *bolt.Tx, peerURL string) error {
	members, membersErr := tx.CreateBucket([]byte("members"))
	records, recordsErr := tx.CreateBucket([]byte("key"))
	err := errors.Join(membersErr, recordsErr, backup{compacted: b.store.compacted}.putMeta(tx))
	if err != nil {
		return err
	}
	err = errors.Join(
		members.Put(fmt.Appendf(nil, "%016x", b.member), fmt.Appendf(nil, `{"id":%d,"peerURLs":[%q],"name":"a"}`, b.member, peerURL)),
		tx.Bucket([]byte("meta")).Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, uint64(len(b.store.lineage)+10))))
	for _, r := range b.store.records {
		key := encodeMainRevision(r.revision)
		kv := &mvccpb.KeyValue{Key: []byte(r.key)}
		if r.value != "" {
			kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version = []byte(r.value), r.created, r.revision, r.version
		} else if r.key != "" {
			key = append(key, 't')
		}
		value, marshalErr := proto.Marshal(kv)
		err = errors.Join(err, marshalErr, records.Put(key, value))
	}
	return err
}
