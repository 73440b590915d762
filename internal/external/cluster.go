// Package external reads the running clusters of the user, and changes nothing there. It describes each member as it was seen, chooses the
// member to read, and counts what a cluster has changed since a backup.
package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// Cluster is a running cluster of the user. Nil stands for none, and only ChangesSince needs one.
type Cluster struct {
	fetch.Living
	Members []fetch.MemberStatus // those that were named, and the others of the member list
	From    fetch.MemberStatus   // the member to read
	hashes  map[identity.MemberID]uint32
}

// Choose asks the members of a running cluster, and chooses the one to read. Beside a *fetch.SeparateError it returns the members.
func Choose(ctx context.Context, living fetch.Living) (*Cluster, error) {
	members, err := survey(ctx, living, discoverByID)
	if errors.Is(err, fetch.ErrOtherCluster) {
		return &Cluster{Living: living, Members: members, From: members[0]}, err
	}
	if err != nil {
		return nil, err
	}
	named := slices.DeleteFunc(slices.Clone(members), func(m fetch.MemberStatus) bool {
		return !slices.Contains(living.Endpoints, m.Endpoint)
	})
	from, err := fetch.Choose(named)
	if err != nil {
		return nil, err
	}
	return &Cluster{Living: living, Members: members, From: from, hashes: map[identity.MemberID]uint32{}}, nil
}

// HashesAt asks the members for their HashKV at the revision of the snapshot.
func (c *Cluster) HashesAt(ctx context.Context, revision int64) []verify.MemberHash {
	if c == nil {
		return nil
	}
	said := []verify.MemberHash{}
	for _, s := range c.Hashes(ctx, c.Members, revision) {
		one := saidBy(s.Member)
		one.HashKV, one.From, one.Fault = s.HashKV, s.From, s.Fault
		said, c.hashes[s.Member.Member] = append(said, one), s.HashKV
	}
	return said
}

// saidBy returns the raft index and revision of a member, without a HashKV.
func saidBy(v fetch.MemberStatus) verify.MemberHash {
	said := verify.MemberHash{Member: cmp.Or(v.Name, v.Endpoint), Fault: "it was not asked"}
	if v.Settled {
		said.Applied, said.Revision = v.Applied, v.Revision
	}
	return said
}

// inconsistent returns the finding that members hold different data; found is false for none.
func (c *Cluster) inconsistent() (f verify.Finding, found bool) {
	var said []verify.MemberHash
	for _, member := range c.Members {
		said = append(said, saidBy(member))
	}
	return verify.CompareLiving(said)
}

// Inconsistency returns an incident if the members hold different data, or if runErr shows that they form separate clusters. The cluster
// may be nil.
func (c *Cluster) Inconsistency(runErr error) (incident verify.Incident, found bool) {
	var finding verify.Finding
	var separate *fetch.SeparateError
	if errors.As(runErr, &separate) {
		finding = verify.Separate(separate.Names())
		found = true
	} else if c != nil {
		finding, found = c.inconsistent()
	}
	if !found {
		return verify.Incident{}, false
	}
	return verify.Incident{Kind: verify.IncidentInconsistent, Findings: []verify.Finding{finding}}, true
}

// Taken describes the member that the snapshot was saved from.
func (c *Cluster) Taken() *report.Taken {
	if c == nil {
		return nil
	}
	members := seen(c.Members, recovery.Source{})
	for i := range members {
		members[i].Hash = c.hashes[members[i].Member]
	}
	return &report.Taken{
		Endpoint: c.From.Endpoint, Member: c.From.Name, MemberID: c.From.Member, Cluster: c.From.Cluster, Version: c.From.Version,
		Halted: c.halted(), Members: members,
	}
}

// halted says that the cluster takes no writes; it is empty if it does.
func (c *Cluster) halted() string {
	alarms := ""
	for _, m := range c.Members {
		alarms += strings.Join(m.Errors, " ")
	}
	switch {
	case !slices.ContainsFunc(c.Members, func(m fetch.MemberStatus) bool { return m.Leader != 0 }):
		return "Your running cluster takes no writes: it has no leader. Act on this first."
	case strings.Contains(alarms, "CORRUPT"):
		return "Your running cluster refuses writes: the alarm CORRUPT is raised, because its members hold different data. Act on this first: " +
			"save a snapshot of every member."
	case strings.Contains(alarms, "NOSPACE"):
		return "Your running cluster refuses writes: the alarm NOSPACE is raised. Act on this first: compact and defragment every member, or " +
			"raise --quota-backend-bytes; then run etcdctl alarm disarm."
	}
	return ""
}

// Warnings name the members that do not answer.
func (c *Cluster) Warnings() (all []string) {
	if c == nil {
		return nil
	}
	for _, m := range c.Members {
		if m.Fault != "" {
			all = append(all, fmt.Sprintf("%s of the running cluster was not compared: %s", cmp.Or(m.Name, m.Endpoint), m.Fault))
		}
	}
	return all
}

// WarningsBeside are all warnings about a cluster that a backup is compared with, from which no snapshot is saved.
func (c *Cluster) WarningsBeside() (all []string) {
	if c == nil {
		return nil
	}
	if halted := c.halted(); halted != "" {
		all = append(all, halted)
	}
	if f, found := c.inconsistent(); found {
		all = append(all, f.Text)
	}
	return append(all, c.Warnings()...)
}

// Beyond returns how many revisions after this one a member had.
func (c *Cluster) Beyond(revision int64) int64 {
	var most int64
	if c != nil {
		for _, v := range c.Members {
			most = max(most, v.Revision)
		}
	}
	return max(most-revision, 0)
}
