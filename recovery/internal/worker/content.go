package worker

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// stateOf reads the cluster state from a database: versions, authentication status, members and alarms. It does not read users or roles.
func stateOf(tx *bolt.Tx) (state ledger.State, err error) {
	if version := schema.ReadStorageVersionFromSnapshot(tx); version != nil {
		state.StorageVersion = version.String()
	}
	if auth := tx.Bucket(schema.Auth.Name()); auth != nil {
		state.Auth.Enabled = bytes.Equal(auth.Get(schema.AuthEnabledKeyName), []byte{1})
		state.Auth.Revision = decodeUint64(auth.Get(schema.AuthRevisionKeyName))
	}
	if cluster := tx.Bucket(schema.Cluster.Name()); cluster != nil {
		state.ClusterVersion = string(cluster.Get(schema.ClusterClusterVersionKeyName))
		if state.DowngradeTo, err = downgradeOf(cluster); err != nil {
			return state, err
		}
	}
	if state.Members, err = membersOf(tx); err != nil {
		return state, err
	}
	// An alarm is stored entirely in the bucket's key (server/storage/schema/alarm.go).
	err = forEachIn(tx, schema.Alarm.Name(), func(key, _ []byte) error {
		var alarm etcdserverpb.AlarmMember
		err := proto.Unmarshal(key, &alarm)
		state.Alarms = append(state.Alarms, ledger.Alarm{Member: identity.MemberID(alarm.GetMemberID()), Type: alarm.GetAlarm().String()})
		return err
	})
	slices.SortFunc(state.Alarms, ledger.Alarm.Compare)
	return state, err
}

// downgradeOf returns the target version of an enabled downgrade, or "" if there is none.
func downgradeOf(cluster *bolt.Bucket) (string, error) {
	stored := cluster.Get(schema.ClusterDowngradeKeyName)
	if stored == nil {
		return "", nil
	}
	var downgrade struct { // DowngradeInfo in etcd's server/etcdserver/version
		Target  string `json:"target-version"`
		Enabled bool   `json:"enabled"`
	}
	if err := json.Unmarshal(stored, &downgrade); err != nil {
		return "", bucketError(schema.Cluster.Name(), err)
	}
	if !downgrade.Enabled {
		return "", nil
	}
	return downgrade.Target, nil
}

// membersOf returns the members, sorted by ID.
func membersOf(tx *bolt.Tx) ([]ledger.MemberSeat, error) {
	members := []ledger.MemberSeat{}
	voters := votersOf(tx)
	err := forEachIn(tx, schema.Members.Name(), func(key, value []byte) error {
		var stored struct { // Member in etcd's server/etcdserver/api/membership
			Name     string   `json:"name"`
			PeerURLs []string `json:"peerURLs"`
			Learner  bool     `json:"isLearner"`
		}
		m := ledger.MemberSeat{}
		err := errors.Join(json.Unmarshal(value, &stored), m.ID.UnmarshalText(key))
		m.Name = stored.Name
		m.PeerURLs = stored.PeerURLs
		m.Learner = stored.Learner && !slices.Contains(voters, uint64(m.ID))
		members = append(members, m)
		return err
	})
	slices.SortFunc(members, func(a, b ledger.MemberSeat) int { return cmp.Compare(a.ID, b.ID) })
	return members, err
}

// votersOf returns the voters in the Raft configuration that etcd stores since 3.5. Releases 3.5.1 to 3.5.19 record a learner's promotion
// only there. The configuration is outdated after a restore, so it cannot show that a member is not a voter.
func votersOf(tx *bolt.Tx) []uint64 {
	var state struct {
		Voters []uint64 `json:"voters"`
	}
	if meta := tx.Bucket(schema.Meta.Name()); meta != nil {
		_ = json.Unmarshal(meta.Get(schema.MetaConfStateName), &state) // it may be missing
	}
	return state.Voters
}

// forEachIn calls visit for every entry of a bucket, if the bucket exists. An error from visit is reported as recovery.ErrBadStructure.
func forEachIn(tx *bolt.Tx, name []byte, visit func(key, value []byte) error) error {
	bucket := tx.Bucket(name)
	if bucket == nil {
		return nil
	}
	return bucket.ForEach(func(key, value []byte) error {
		if err := visit(key, value); err != nil {
			return bucketError(name, err)
		}
		return nil
	})
}

func bucketError(bucket []byte, err error) error {
	return corruptf("bucket %q: %w", bucket, err)
}
