package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Target is a member that receives requests; *harness.Member implements it. Endpoint is called again after a request fails, because a
// restarted member can have a new address. Endpoint must return when its context is done.
type Target interface {
	Name() string
	Endpoint(ctx context.Context) (harness.Endpoint, error)
}

// Ledger records every write and its outcome; *ledger.Writer implements it. It must be safe for concurrent use.
type Ledger interface {
	Append(entry ledger.Entry) error
	Flush() error
	End() error
}

// Profile selects the mix of writes.
type Profile string

// The workload profiles.
const (
	// Mixed generates puts, overwrites, deletes, multi-key transactions, leases, and puts with a lease.
	Mixed Profile = "mixed"
	// Puts only creates new keys, so each acknowledged write adds one key and one revision. It is intended for measurements.
	Puts Profile = "puts"
)

// MinValueBytes is the minimum length of a value. Each value starts with a header that contains the worker and sequence numbers.
const MinValueBytes = 32

// Options configures a workload. Targets and Ledger are required.
type Options struct {
	Targets []Target
	// Access specifies how to connect and which cluster is expected. A write that a different cluster acknowledges is recorded as unknown.
	// The zero value accepts any cluster.
	Access  harness.Access
	Ledger  Ledger
	Profile Profile // defaults to Mixed
	// Keys is the number of revision-creating writes that AwaitFilled waits for. With the Puts profile, this is also the number of keys. The
	// workload keeps running after it reaches this number.
	Keys       int
	ValueBytes int // value length, at least MinValueBytes; defaults to 256
	Workers    int // number of concurrent writers; defaults to 64
	// UniqueValues makes every put write a unique value, so that the revision to which a cluster was restored can be derived from the
	// cluster's keys. Otherwise, some puts keep the key's current value.
	UniqueValues bool
	// Seed determines each worker's sequence of operations, but not how the workers interleave.
	Seed           uint64
	DigestKey      []byte        // secret key for the digests that the ledger stores instead of values
	RequestTimeout time.Duration // timeout for one request, but see limitWrite; defaults to 1s
	LeaseTTL       time.Duration // TTL of the workers' leases, in whole seconds; defaults to 1h, so that they outlast the drill
	// Recorder, if set, enables readers and watchers and records the responses that they receive.
	Recorder *Recorder
	// Observer, if set, receives the failures that clients recognize without the ledger. They are only meaningful if the cluster is not
	// restored while the workload runs.
	Observer *Observer
	// Admit, if set, is called before each write. If it returns an error, the worker switches to the next member.
	Admit func(context.Context, *clientv3.Client) error
	// LeaseIDPrefix, if not 0, is used as the upper 32 bits of the ID of each lease that a worker grants.
	LeaseIDPrefix int32
	// WriteInterval is the delay after each of a worker's acknowledged writes.
	WriteInterval time.Duration
	// DrainGrace is how long Stop waits for in-flight requests before it cancels them. It defaults to 250ms.
	DrainGrace time.Duration
}

func (o Options) withDefaults() Options {
	o.Profile = cmp.Or(o.Profile, Mixed)
	o.Observer = cmp.Or(o.Observer, &Observer{})
	o.ValueBytes = cmp.Or(o.ValueBytes, 256)
	o.Workers = cmp.Or(o.Workers, 64)
	o.RequestTimeout = cmp.Or(o.RequestTimeout, time.Second)
	o.LeaseTTL = cmp.Or(o.LeaseTTL, time.Hour)
	o.DrainGrace = cmp.Or(o.DrainGrace, 250*time.Millisecond)
	return o
}

func (o Options) validate() error {
	switch {
	case len(o.Targets) == 0:
		return errors.New("at least one target member is required")
	case o.Ledger == nil:
		return errors.New("a ledger is required")
	case o.Profile != Mixed && o.Profile != Puts:
		return fmt.Errorf("unknown profile %q: must be %q or %q", o.Profile, Mixed, Puts)
	case o.Keys < 0 || o.Workers < 0 || o.RequestTimeout < 0 || o.DrainGrace < 0:
		return errors.New("the number of keys, number of workers, request timeout and shutdown grace period must not be negative")
	case o.ValueBytes < MinValueBytes:
		return fmt.Errorf("invalid value size %d: must be at least %d bytes", o.ValueBytes, MinValueBytes)
	case o.LeaseTTL < time.Second || o.LeaseTTL%time.Second != 0:
		return fmt.Errorf("invalid lease TTL %s: must be a positive whole number of seconds", o.LeaseTTL)
	}
	return nil
}
