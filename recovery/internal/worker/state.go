package worker

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// writeState writes the cluster state as one JSON value and the leases as a stream. keysByLease lists the live keys by lease ID.
func writeState(tx *bolt.Tx, task ExtractTask, keysByLease map[int64][]ledger.Key, contents *recovery.Contents) error {
	state, err := stateOf(tx)
	if err != nil {
		return err
	}
	if err := readUsersAndRoles(tx, &state.Auth); err != nil {
		return err
	}
	leases, err := leasesOf(tx, keysByLease)
	if err != nil {
		return err
	}
	state.Leases = int64(len(leases))
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	if err := os.WriteFile(task.State, append(text, '\n'), 0o600); err != nil {
		return err
	}
	contents.Leases = int64(len(leases))
	return ledgerfile.Write(task.Leases, func(write func(ledger.Lease) error) error {
		for _, lease := range leases {
			lease.Keys = keysByLease[lease.ID]
			slices.Sort(lease.Keys)
			if err := write(lease); err != nil {
				return err
			}
		}
		return nil
	})
}

// leasesOf returns all leases, sorted by ID and without their keys. A lease that keys refer to but that does not exist has a TTL of 0.
func leasesOf(tx *bolt.Tx, keysByLease map[int64][]ledger.Key) ([]ledger.Lease, error) {
	var leases []ledger.Lease
	known := map[int64]bool{}
	err := forEachIn(tx, schema.Lease.Name(), func(_, value []byte) error {
		var stored leasepb.Lease
		if err := proto.Unmarshal(value, &stored); err != nil {
			return err
		}
		known[stored.GetID()] = true
		leases = append(leases, ledger.Lease{ID: stored.GetID(), TTL: stored.GetTTL(), Left: stored.GetRemainingTTL()})
		return nil
	})
	for id := range keysByLease {
		if !known[id] {
			leases = append(leases, ledger.Lease{ID: id})
		}
	}
	slices.SortFunc(leases, func(a, b ledger.Lease) int { return cmp.Compare(a.ID, b.ID) })
	return leases, err
}

// readUsersAndRoles reads up to ledger.MaxNames users and as many roles, sorted by name.
func readUsersAndRoles(tx *bolt.Tx, auth *ledger.Auth) error {
	err := forEachIn(tx, schema.AuthUsers.Name(), func(_, value []byte) error {
		var stored authpb.User
		if err := proto.Unmarshal(value, &stored); err != nil {
			return err
		}
		if len(auth.Users) == ledger.MaxNames {
			auth.Cut = true
			return nil
		}
		slices.Sort(stored.Roles)
		auth.Users = append(auth.Users, ledger.User{Name: string(stored.Name), Roles: stored.Roles})
		return nil
	})
	if err != nil {
		return err
	}
	return forEachIn(tx, schema.AuthRoles.Name(), func(_, value []byte) error {
		var stored authpb.Role
		if err := proto.Unmarshal(value, &stored); err != nil {
			return err
		}
		if len(auth.Roles) == ledger.MaxNames {
			auth.Cut = true
			return nil
		}
		auth.Roles = append(auth.Roles, roleOf(&stored))
		return nil
	})
}

func roleOf(stored *authpb.Role) ledger.Role {
	role := ledger.Role{Name: string(stored.GetName())}
	if role.Name == ledger.RootRole {
		return role
	}
	for _, p := range stored.GetKeyPermission() {
		role.Permissions = append(role.Permissions, ledger.Permission{
			Type: p.GetPermType().String(),
			Key:  ledger.Key(p.GetKey()),
			End:  ledger.Key(p.GetRangeEnd()),
		})
	}
	slices.SortFunc(role.Permissions, ledger.Permission.Compare)
	return role
}
