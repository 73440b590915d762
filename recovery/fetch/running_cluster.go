package fetch

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Why a living cluster gives no snapshot.
var (
	// ErrUnreachable means that nothing answered at an endpoint within its time.
	ErrUnreachable = errors.New("no answer")
	// ErrUntrusted means that the certificate which an endpoint shows is not one that may be trusted: of another authority, for
	// another host, or expired.
	ErrUntrusted = errors.New("certificate is not trusted")
	// ErrUnwelcome means that an endpoint does not take the client's certificate, or wants one.
	ErrUnwelcome = errors.New("client certificate is refused")
	// ErrLogin means that etcd does not know the user, or does not let it save snapshots.
	ErrLogin = errors.New("user is refused")
	// ErrPassword means that the user or the password is wrong. It wraps ErrLogin.
	ErrPassword = fmt.Errorf("%w: wrong name or password", ErrLogin)
	// ErrSeveralMembers means that one endpoint leads to several members, so that what one says is not true of another.
	ErrSeveralMembers = errors.New("this address leads to several members; name them one by one")
	// ErrNoMember means that there is no member to save from.
	ErrNoMember = errors.New("no member to save a snapshot from")
)

// askWithin is how long an endpoint may take to answer one question.
const askWithin = 5 * time.Second

// Living is a running cluster of the user, which must not be changed. It is only read: status, member list, hash, keys and snapshot; a
// login with a password is one question more.
type Living struct {
	// Endpoints are client URLs of its members. Only these are asked: the URLs that members advertise need not lead anywhere from
	// here.
	Endpoints []string
	TLS       *tls.Config // nil for plain text
	Login     harness.Login
	// RateBytes bounds how many bytes of the snapshot are taken in a second; 0 for as fast as they come.
	RateBytes int64
}

// surveys is how often members are asked that apply writes meanwhile.
const surveys = 3

// Survey asks every endpoint at the same time how its member is, and again if their revisions cannot be compared. It is an error if none
// of them answers, that of one; and a *SeparateError, beside the answers, if they are of several clusters.
func (l Living) Survey(ctx context.Context) (all []MemberStatus, err error) {
	if len(l.Endpoints) == 0 {
		return nil, fmt.Errorf("read running cluster: %w: no endpoint was named", ErrNoMember)
	}
	for range surveys {
		if all, err = l.survey(ctx); err != nil || !moving(all) {
			break
		}
	}
	return all, err
}

// moving tells whether all members answer and some have applied more than others.
func moving(all []MemberStatus) bool {
	return !slices.ContainsFunc(all, func(v MemberStatus) bool { return v.Fault != "" }) &&
		slices.ContainsFunc(all, func(v MemberStatus) bool { return !v.Settled || v.Applied != all[0].Applied })
}

func (l Living) survey(ctx context.Context) ([]MemberStatus, error) {
	all, faults := make([]MemberStatus, len(l.Endpoints)), make([]error, len(l.Endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range l.Endpoints {
		asking.Go(func() { all[i], faults[i] = l.look(ctx, endpoint) })
	}
	asking.Wait()
	if ctx.Err() != nil {
		return nil, fmt.Errorf("read running cluster: %w", context.Cause(ctx))
	}
	for i, fault := range faults {
		if fault != nil {
			all[i] = MemberStatus{Endpoint: l.Endpoints[i], Fault: fault.Error(), Refused: !errors.Is(fault, ErrUnreachable)}
		}
	}
	if slices.Contains(faults, nil) {
		return all, CheckOne(all)
	}
	silent := slices.IndexFunc(faults, func(err error) bool { return !errors.As(err, new(*net.OpError)) }) // it runs, at least
	return all, fmt.Errorf("read running cluster: %w", faults[max(silent, 0)])
}

// look asks one endpoint.
func (l Living) look(ctx context.Context, endpoint string) (MemberStatus, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, askWithin, fmt.Errorf("%w within %s", ErrUnreachable, askWithin))
	defer cancel()
	client, err := l.dial(ctx, MemberStatus{Endpoint: endpoint})
	if err != nil {
		return MemberStatus{}, fmt.Errorf("ask %s: %w", endpoint, l.explain(ctx, endpoint, err))
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	// client.Status would make a connection of its own, which may lead to another member.
	ask := func() (memberstatus.Status, error) {
		response, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true))
		return memberstatus.FromResponse(response), err
	}
	first, err := ask()
	status := first
	if err == nil {
		status, err = ask()
	}
	if err != nil {
		return MemberStatus{}, fmt.Errorf("ask %s: %w", endpoint, l.explain(ctx, endpoint, err))
	}
	v := MemberStatus{
		Endpoint: endpoint,
		Member:   status.Member,
		Cluster:  status.Cluster,
		Leader:   status.Leader,
		Learner:  status.Learner,
		Errors:   status.Errors,
		Version:  status.Version,
		Revision: status.Revision,
		Applied:  status.Applied,
		DBBytes:  status.DBBytes,
		Settled:  first.Applied == status.Committed && status.Committed == status.Applied,
	}
	// A learner does not know who the members are.
	if list, err := client.MemberList(ctx, clientv3.WithSerializable()); err == nil {
		v.List, v.Name = list.Members, Listed(list.Members, v.Member).GetName()
	}
	return v, nil
}

// Save streams a snapshot of this member into a new file, as the function of that name does. The answer must be of the member that was
// looked at.
func (l Living) Save(ctx context.Context, from MemberStatus, path string, opts ...Option) error {
	client, err := l.dial(ctx, from)
	if err != nil {
		return fmt.Errorf("save snapshot of %s: %w", from.Endpoint, l.explain(ctx, from.Endpoint, err))
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	err = Save(ctx, client, path, append(opts, WithRate(l.RateBytes))...)
	switch {
	case recovery.ProvedBad(err): // of a stream, which proves nothing against the data that it comes from
		return fmt.Errorf("%w: %s", recovery.ErrEndedEarly, err.Error())
	case err != nil:
		return l.explain(ctx, from.Endpoint, err)
	}
	return nil
}

// Said is the hash that one member of a living cluster gives for a revision.
type Said struct {
	Member MemberStatus
	HashKV uint32
	// From is the compaction revision above which it was computed. Hashes of different ones cannot be compared.
	From int64
	// Fault says why there is none.
	Fault string
}

// hashLimit is the size of a database up to which members are asked for its hash: a member holds back writes while it computes one.
const hashLimit = 2 << 30

// Hashes asks the members, one after the other, for their HashKV at this revision.
func (l Living) Hashes(ctx context.Context, all []MemberStatus, revision int64) []Said {
	var said []Said
	for _, v := range all {
		if v.Fault != "" || v.Learner { // a learner refuses
			continue
		}
		s := Said{Member: v}
		if v.DBBytes > hashLimit {
			s.Fault = fmt.Sprintf("its database has %d MiB, and computing the checksum would delay writes", v.DBBytes>>20)
		} else if err := l.hash(ctx, v, revision, &s); err != nil {
			s.Fault = err.Error()
		}
		said = append(said, s)
	}
	return said
}

// hashWithin bounds one hash.
const hashWithin = time.Minute

func (l Living) hash(ctx context.Context, v MemberStatus, revision int64, into *Said) error {
	ctx, cancel := context.WithTimeoutCause(ctx, hashWithin, fmt.Errorf("%w within %s", ErrUnreachable, hashWithin))
	defer cancel()
	client, err := l.dial(ctx, v)
	if err != nil {
		return l.explain(ctx, v.Endpoint, err)
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	// For the revision of its last compaction etcd returns the hash that it computed before it compacted (server/storage/mvcc/hash.go), which
	// no snapshot has. For its newest revision it computes one.
	resp, err := client.HashKV(ctx, v.Endpoint, 0)
	if err == nil && resp.Header.Revision != revision {
		resp, err = client.HashKV(ctx, v.Endpoint, revision)
	}
	if err != nil {
		return l.explain(ctx, v.Endpoint, err)
	}
	into.HashKV, into.From = resp.Hash, resp.CompactRevision
	return nil
}
