package request

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// pageKeys is the number of keys per range request.
const pageKeys = 2000

// view is all state of one member.
type view struct {
	member string
	collect.OwnState
	// keys and keysSum describe the keys that the member serves. It finds them through an index in memory, which HashKV does not cover.
	keys        int
	keysSum     uint32
	leased      map[int64][]ledger.Key // by lease, in order
	rejectsPuts bool
}

func readView(ctx context.Context, member string, client *clientv3.Client) (v view, err error) {
	v = view{member: member, leased: map[int64][]ledger.Key{}}
	if v.OwnState, err = collect.ReadOwnState(ctx, client); err != nil {
		return v, err
	}
	getPage := func(from string) (*clientv3.GetResponse, error) {
		return client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithLimit(pageKeys))
	}
	for page, err := range keypage.Pages(keypage.FirstKey, getPage) {
		if err != nil {
			return v, fmt.Errorf("read keys: %w", err)
		}
		for _, kv := range page.Kvs {
			fields := fmt.Appendln(nil, string(kv.Key), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease, crc32.ChecksumIEEE(kv.Value))
			v.keysSum = crc32.Update(v.keysSum, crc32.IEEETable, fields)
			if v.keys++; kv.Lease != 0 {
				v.leased[kv.Lease] = append(v.leased[kv.Lease], ledger.Key(kv.Key))
			}
		}
	}
	// The put is in a branch that is never taken, so it creates no revision.
	_, err = client.Txn(ctx).Else(clientv3.OpPut(permittedKey, "x")).Commit()
	if v.rejectsPuts = errors.Is(err, rpctypes.ErrNoSpace) || errors.Is(err, rpctypes.ErrCorrupt); v.rejectsPuts {
		return v, nil
	}
	return v, err
}

// describeOwn returns a description of each part of the state, by the part's name. A part that does not exist has no entry.
func describeOwn(s collect.OwnState) map[string]string {
	parts := map[string]string{
		"the revision":            fmt.Sprint(s.Revision),
		"the compaction revision": fmt.Sprint(s.Compacted),
		"the hash of the history": fmt.Sprint(s.HashKV),
		"authentication":          fmt.Sprintf("enabled: %t, revision: %d", s.Auth.Enabled, s.Auth.Revision),
	}
	for _, id := range s.LeaseIDs {
		parts[fmt.Sprintf("lease %016x", uint64(id))] = "present" //nolint:gosec // as etcdctl prints it
	}
	for _, alarm := range s.Alarms {
		parts[fmt.Sprintf("the %s alarm of member %s", alarm.Type, alarm.Member)] = "active"
	}
	for _, m := range s.Members {
		parts["member "+m.ID.String()] = fmt.Sprintf("name: %q, learner: %t, peer URLs: %v", m.Name, m.Learner, m.PeerURLs)
	}
	for _, user := range s.Auth.Users {
		parts["user "+user.Name] = fmt.Sprintf("roles: %v", user.Roles)
	}
	for _, role := range s.Auth.Roles {
		parts["role "+role.Name] = fmt.Sprintf("permissions: %v", role.Permissions)
	}
	return parts
}

func (v view) describe() map[string]string {
	parts := describeOwn(v.OwnState)
	parts["the keyspace"] = fmt.Sprintf("keys: %d, checksum: %08x", v.keys, v.keysSum)
	parts["the response to a put"] = map[bool]string{true: "rejected because of an alarm", false: "accepted"}[v.rejectsPuts]
	return parts
}

// differences describes the parts in which the view differs from another member's.
func (v view) differences(other view) (texts []string) {
	own := v.describe()
	others := other.describe()
	names := maps.Clone(own)
	maps.Copy(names, others)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if own[name] != others[name] {
			texts = append(texts, fmt.Sprintf("%s (%s, but on %s %s)", name, orAbsent(own[name]), other.member, orAbsent(others[name])))
		}
	}
	return texts
}

func orAbsent(description string) string {
	if description == "" {
		return "absent"
	}
	return description
}

// describeAlarms lists the alarms in a phrase.
func describeAlarms(alarms []ledger.Alarm) string {
	if len(alarms) == 0 {
		return "no alarm"
	}
	var texts []string
	for _, alarm := range alarms {
		text := "a " + alarm.Type + " alarm"
		if alarm.Member != 0 {
			text += " for member " + alarm.Member.String()
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " and ")
}
