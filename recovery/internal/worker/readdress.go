package worker

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v2store"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// ReaddressTask requests that the members' peer URLs be replaced in a database or a Raft snapshot, which is changed in place.
type ReaddressTask struct {
	Path string
	URLs map[identity.MemberID]string
}

// readdress returns the URLs that it has replaced.
func readdress(task ReaddressTask) (map[identity.MemberID][]string, error) {
	r := readdresser{ReaddressTask: task, old: map[identity.MemberID][]string{}}
	if filepath.Ext(task.Path) == ".snap" {
		return r.old, r.changeSnapshot()
	}
	return r.old, r.changeDatabase()
}

type readdresser struct {
	ReaddressTask
	old map[identity.MemberID][]string
}

// changeDatabase changes the member list that etcd 3.6 and later read.
func (r readdresser) changeDatabase() error {
	db, err := bolt.Open(r.Path, 0o600, &bolt.Options{NoFreelistSync: true, NoSync: true})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) (err error) {
		members := tx.Bucket(schema.Members.Name())
		for id := range r.URLs {
			key := []byte(id.String())
			member, jsonErr := r.change(id, members.Get(key))
			err = errors.Join(err, jsonErr, members.Put(key, member))
		}
		return err
	})
	return errors.Join(err, db.Close())
}

// changeSnapshot changes the member list in the v2 store, which etcd 3.5 reads. etcd names the file after its term and index.
func (r readdresser) changeSnapshot() error {
	snapshot, err := snap.Read(zap.NewNop(), r.Path)
	if err != nil || len(snapshot.Data) == 0 {
		return err
	}
	store := v2store.New()
	if err := store.Recovery(snapshot.Data); err != nil {
		return err
	}
	for id := range r.URLs {
		key := "/0/members/" + id.String() + "/raftAttributes"
		found, err := store.Get(key, false, false)
		if err != nil {
			return err
		}
		attributes, err := r.change(id, []byte(*found.Node.Value))
		if err != nil {
			return err
		}
		if _, err := store.Update(key, string(attributes), v2store.TTLOptionSet{}); err != nil {
			return err
		}
	}
	if snapshot.Data, err = store.Save(); err != nil {
		return err
	}
	return snap.New(zap.NewNop(), filepath.Dir(r.Path)).SaveSnap(snapshot)
}

// change replaces one field of a member's JSON object. The others stay raw, because an ID does not fit a float64.
func (r readdresser) change(id identity.MemberID, member []byte) (_ []byte, err error) {
	var fields map[string]json.RawMessage
	var old []string
	if err := json.Unmarshal(member, &fields); err != nil {
		return nil, fmt.Errorf("read member %s: %w", id, err)
	}
	if err := json.Unmarshal(fields["peerURLs"], &old); err != nil {
		return nil, fmt.Errorf("read the peer URLs of member %s: %w", id, err)
	}
	r.old[id] = old
	if fields["peerURLs"], err = json.Marshal([]string{r.URLs[id]}); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}
