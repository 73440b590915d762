//go:build integration

package collect

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// attach returns a cluster of servers that need not know each other.
func attach(members ...*loadtest.Member) *harness.Cluster {
	var started []harness.Started
	for i, m := range members {
		seat := harness.Seat{Name: fmt.Sprint("m", i+1)}
		started = append(started, harness.Started{Seat: seat, Endpoint: harness.Endpoint{Client: m.URL()}})
	}
	return harness.Attach(harness.AnyCluster, started, harness.Access{})
}

// compactedMember returns a member whose only key has the given value, and that was compacted at its current revision, which is 4.
func compactedMember(t *testing.T, value string) *loadtest.Member {
	t.Helper()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	for _, v := range []string{"1", "2", value} {
		_, err := client.Put(t.Context(), "k", v)
		check(t, err)
	}
	_, err := client.Compact(t.Context(), 4, clientv3.WithCompactPhysical())
	check(t, err)
	_, err = client.Defragment(t.Context(), m.URL()) // waits until the compaction has stored its hash, and flushes the database
	check(t, err)
	return m
}

// One member returns the hash that it stored during the compaction. The other has restarted since, and computes a new one.
func TestMembersAreHashedOverTheSameRange(t *testing.T) {
	for name, c := range map[string]struct {
		value      string
		laterWrite bool
	}{
		"same data":                     {value: "3"},
		"same data, with a later write": {value: "3", laterWrite: true},
		"different data":                {value: "other", laterWrite: true},
	} {
		t.Run(name, func(t *testing.T) {
			running := compactedMember(t, "3")
			restarted := compactedMember(t, c.value)
			restarted.Kill(t)
			restarted.Start(t)
			for _, m := range []*loadtest.Member{running, restarted} {
				if c.laterWrite {
					_, err := m.Dial(t).Put(t.Context(), "later", "")
					check(t, err)
				}
			}
			reader := Reader{Dir: artifacts.Folder(t.TempDir()), DigestKey: digestKey()}
			hashOnly := func(int) evidence.Extent { return evidence.HashOnly }
			read, err := reader.Members(t.Context(), attach(running, restarted), ReadPoint{Revision: 4, Compacted: 4}, hashOnly)
			check(t, err)
			if read[0].HashFrom != read[1].HashFrom || (read[0].HashKV == read[1].HashKV) != (c.value == "3") {
				t.Errorf("got hash %d from revision %d and hash %d from revision %d",
					read[0].HashKV, read[0].HashFrom, read[1].HashKV, read[1].HashFrom)
			}
		})
	}
}
