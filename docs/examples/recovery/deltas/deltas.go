// Package deltas is part of an example in the manual of etcd-drill itself, and your tests do not need it.
//
// It is the core of a correct incremental backup tool, which you can copy along with deltatool. It records the revisions that follow a
// snapshot, and repeats them on a member that was restored from that snapshot. Like any tool that is based on a watch, it sees neither
// users nor leases without keys.
package deltas

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// fileName is the file in a backup's directory that has one Revision per line.
const fileName = "deltas"

// Revision is one transaction of the recorded cluster.
type Revision struct {
	Number int64
	Events []*clientv3.Event
	// TTLs has the granted TTL in seconds of each lease in the events. It is 0 if the lease had already ended when it was looked up.
	TTLs map[int64]int64
}

// Record starts to append every later revision to a file in dir. Save the snapshot after Record has returned, so that there is no gap.
// The recording stops when ctx ends or a different cluster responds, and then closes the client.
func Record(ctx context.Context, client *clientv3.Client, dir string) error {
	responses := client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	created := <-responses
	if !created.Created || created.Err() != nil {
		return errors.Join(errors.New("the watch was not created"), created.Err(), client.Close())
	}
	file, err := os.Create(filepath.Join(dir, fileName))
	if err != nil {
		return errors.Join(err, client.Close())
	}
	r := recorder{
		client:  client,
		cluster: created.Header.ClusterId,
		ttls:    map[int64]int64{},
		output:  json.NewEncoder(file),
	}
	go func() {
		for response := range responses {
			if r.record(ctx, response) != nil {
				break // the file remains valid, and only ends earlier
			}
		}
		_, _ = client.Close(), file.Close()
	}()
	return nil
}

var errDifferentCluster = errors.New("a different cluster has responded")

// recorder writes the revisions of one cluster.
type recorder struct {
	client  *clientv3.Client
	cluster uint64
	ttls    map[int64]int64 // of the leases that it has seen
	output  *json.Encoder
}

// record writes the revisions in a response. etcd splits a revision across responses only for a watch that asks for fragments.
func (r recorder) record(ctx context.Context, response clientv3.WatchResponse) (err error) {
	if response.Err() != nil {
		return response.Err()
	}
	if response.Header.ClusterId != r.cluster {
		return errDifferentCluster
	}
	for events := response.Events; len(events) > 0; {
		revision := Revision{Number: events[0].Kv.ModRevision, TTLs: map[int64]int64{}}
		for ; len(events) > 0 && events[0].Kv.ModRevision == revision.Number; events = events[1:] {
			revision.Events = append(revision.Events, events[0])
			if lease := events[0].Kv.Lease; lease != 0 {
				if revision.TTLs[lease], err = r.grantedTTL(ctx, lease); err != nil {
					return err
				}
			}
		}
		if err := r.output.Encode(revision); err != nil {
			return err
		}
	}
	return nil
}

func (r recorder) grantedTTL(ctx context.Context, lease int64) (int64, error) {
	if ttl, found := r.ttls[lease]; found {
		return ttl, nil
	}
	status, err := r.client.TimeToLive(ctx, clientv3.LeaseID(lease))
	if err != nil {
		return 0, err
	}
	if status.ClusterId != r.cluster {
		return 0, errDifferentCluster
	}
	r.ttls[lease] = status.GrantedTTL
	return status.GrantedTTL, nil
}

// Read returns the revisions in dir that follow the given one. Pass the revision in the snapshot file, and not the revision of a member
// that runs on it: that one is higher once a lease has expired, so a write would be skipped (etcd-backup-restore#1045).
func Read(dir string, after int64) (revisions []Revision, _ error) {
	data, err := os.ReadFile(filepath.Join(dir, fileName))
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(data) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break // it is still being written
		}
		var revision Revision
		if err := json.Unmarshal(line, &revision); err != nil {
			return nil, fmt.Errorf("read deltas: %w", err)
		}
		if revision.Number > after {
			revisions = append(revisions, revision)
		}
	}
	return revisions, nil
}

// Apply repeats the revision as one transaction. It grants the leases that are missing, even if they have just expired on this member.
func (r Revision) Apply(ctx context.Context, client *clientv3.Client) error {
	for {
		_, err := client.Txn(ctx).Then(r.Ops()...).Commit()
		if !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
		if err := r.Grant(ctx, client); err != nil {
			return err
		}
	}
}

// Grant grants the revision's leases with their original IDs and TTLs, unless they exist. etcd raises a TTL of 0 to its minimum.
func (r Revision) Grant(ctx context.Context, client *clientv3.Client) error {
	for id, ttl := range r.TTLs {
		_, err := clientv3.RetryLeaseClient(client).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: ttl})
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseExist) {
			return fmt.Errorf("grant lease %x: %w", id, err)
		}
	}
	return nil
}

// Ops returns the puts and deletes that repeat the revision.
func (r Revision) Ops() (ops []clientv3.Op) {
	for _, event := range r.Events {
		kv := event.Kv
		op := clientv3.OpDelete(string(kv.Key))
		if event.Type == clientv3.EventTypePut {
			op = clientv3.OpPut(string(kv.Key), string(kv.Value), clientv3.WithLease(clientv3.LeaseID(kv.Lease)))
		}
		ops = append(ops, op)
	}
	return ops
}
