package memberfiles

import (
	"encoding/json"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

// storedMembers holds a database's two accounts of the members' roles, which recovery.Source has reconciled.
type storedMembers struct {
	// learners are the learners in the bucket "members".
	learners []uint64
	// confState is the copy of Raft's membership that etcd 3.5 and later write when it changes. A restore leaves it outdated.
	confState struct{ Voters, Learners []uint64 }
}

func (s storedMembers) isInConfState(id identity.MemberID) bool {
	return slices.Contains(s.confState.Voters, uint64(id)) || slices.Contains(s.confState.Learners, uint64(id))
}

// readStoredMembers scans a whole database. The result lacks whatever cannot be read.
func readStoredMembers(path string) (stored storedMembers) {
	_ = dbpages.Guard(func() error { // the offline check reports a corrupt database
		file, err := dbpages.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		directory := file.Current()
		if directory == nil {
			return nil
		}
		members, _ := directory.Bucket("members")
		for _, pair := range members {
			var member struct {
				ID        uint64
				IsLearner bool
			}
			if json.Unmarshal(pair.Value, &member) == nil && member.IsLearner {
				stored.learners = append(stored.learners, member.ID)
			}
		}
		meta, _ := directory.Bucket("meta")
		for _, pair := range meta {
			if string(pair.Key) == "confState" {
				return json.Unmarshal(pair.Value, &stored.confState)
			}
		}
		return nil
	})
	return stored
}
