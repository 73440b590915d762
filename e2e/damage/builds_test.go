//go:build e2e

package damage_test

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// defect is what a build does to the data that it finds at its first start.
type defect string

const (
	noDefect      defect = "no-defect"
	forgetsAll    defect = "forgets-all"    // starts without the data
	dropsKeys     defect = "drops-keys"     // loses about half of the keys
	dropsLatest   defect = "drops-latest"   // loses the later half of its records
	changesValues defect = "changes-values" // changes about half of the values, but no revision
)

// defectEnv makes the test binary apply a defect to the data directory in its first argument.
const defectEnv = "DAMAGE_TEST_DEFECT"

func TestMain(m *testing.M) {
	if name := os.Getenv(defectEnv); name != "" {
		must(defect(name).apply(os.Args[1]))
		return
	}
	if url := os.Getenv(commandEnv); url != "" {
		os.Exit(forwardCommand(url))
	}
	etcdtest.ClearCIEnvironment()
	must(os.Setenv("ETCD_DRILL_RUNTIME", "process")) // the builds are scripts
	temp := value(os.MkdirTemp("", "damage-"))
	must(os.Setenv("TMPDIR", temp)) // drilltest keeps the directory of a run that has failed
	m.Run()
	must(os.RemoveAll(temp))
}

// apply changes a data directory.
func (d defect) apply(dir string) error {
	if d == forgetsAll {
		return os.RemoveAll(filepath.Join(dir, "member"))
	}
	db := value(bbolt.Open(filepath.Join(dir, "member/snap/db"), 0o600, nil))
	must(db.Update(func(tx *bbolt.Tx) error {
		records := tx.Bucket([]byte("key"))
		var revisions [][]byte
		must(records.ForEach(func(revision, _ []byte) error {
			revisions = append(revisions, bytes.Clone(revision))
			return nil
		}))
		for i, revision := range revisions {
			var kv mvccpb.KeyValue
			must(proto.Unmarshal(records.Get(revision), &kv))
			isChosen := kv.Lease == 0 && crc32.ChecksumIEEE(kv.Key)%2 == 0 // the same on every member
			switch {
			case d == dropsKeys && isChosen, d == dropsLatest && i >= len(revisions)/2:
				must(records.Delete(revision))
			case d == changesValues && isChosen && len(kv.Value) > 0:
				kv.Value[0] ^= 1
				must(records.Put(revision, value(proto.Marshal(&kv))))
			}
		}
		return nil
	}))
	return db.Close()
}

// builds are two directories with wrappers of the embedded etcd.
type builds struct {
	program   string // etcd-drill
	old, next string
}

// applyDefect is the part of a wrapper that applies a defect once to each member. The first member also copies its database before and
// after that, because a run removes its cluster as soon as it finds the damage.
const applyDefect = `
for arg; do
  [[ $previous == --data-dir ]] && data=$arg
  [[ $arg == --data-dir=* ]] && data=${arg#*=}
  previous=$arg
done
if [[ -n $data && -f $data/member/snap/db && ! -e $data/seen ]]; then
  touch "$data/seen"
  copies=%q
  mkdir "$copies" 2>/dev/null && cp "$data/member/snap/db" "$copies/before" || copies=
  %s=%s %q "$data" || exit
  [[ -z $copies ]] || cp "$data/member/snap/db" "$copies/after" || touch "$copies/after"
fi`

func newBuilds(t *testing.T, program string, d defect) builds {
	b := builds{program: program, old: t.TempDir(), next: t.TempDir()}
	prologue := fmt.Sprintf(applyDefect, filepath.Join(b.next, "copies"), defectEnv, d, value(os.Executable()))
	for dir, prologue := range map[string]string{b.old: "", b.next: prologue} {
		script := fmt.Sprintf("#!/usr/bin/env bash\n%s\nexec -a etcd %q \"$@\"\n", prologue, program)
		must(subprocess.WriteProgram(filepath.Join(dir, "etcd"), []byte(script), 0o700))
		must(os.Symlink(program, filepath.Join(dir, "etcdctl")))
		must(os.Symlink(program, filepath.Join(dir, "etcdutl")))
	}
	return b
}

// damagedKeys returns the keys without a lease that the defect has lost or changed, according to the test's own client.
func (b builds) damagedKeys(t *testing.T) (damaged []string) {
	after := serveAndRead(t, filepath.Join(b.next, "copies/after"))
	for key, before := range serveAndRead(t, filepath.Join(b.next, "copies/before")) {
		if now, found := after[key]; !found || now != before {
			damaged = append(damaged, key)
		}
	}
	return damaged
}

// serveAndRead starts an etcd on a copy of a database, and returns its keys without a lease. An empty or missing file has none.
func serveAndRead(t *testing.T, database string) map[string]string {
	if info, err := os.Stat(database); err != nil || info.Size() == 0 {
		return nil
	}
	config := etcdtest.Config("copy", t.TempDir())
	must(snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath:   database,
		SkipHashCheck:  true,
		Name:           config.Name,
		OutputDataDir:  config.Dir,
		PeerURLs:       []string{config.AdvertisePeerUrls[0].String()},
		InitialCluster: config.InitialCluster,
	}))
	client := dial(etcdtest.ClientURL(etcdtest.Start(t, config)))
	defer client.Close() //nolint:errcheck // it only reads
	values := map[string]string{}
	for _, kv := range value(client.Get(t.Context(), "", clientv3.WithPrefix())).Kvs {
		if kv.Lease == 0 {
			values[string(kv.Key)] = string(kv.Value)
		}
	}
	return values
}

func dial(endpoints ...string) *clientv3.Client {
	return value(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
}
