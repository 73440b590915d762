package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/external"
	"github.com/etcd-drill/etcd-drill/internal/observe"
	"github.com/etcd-drill/etcd-drill/internal/readiness"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// Observed configures Observe.
type Observed struct {
	// Endpoints are the client URLs of the members, or the address of a Service in front of them. Writes go only to Endpoints and
	// After, never to the URLs that the members advertise.
	Endpoints []string
	// After are the client URLs of the restored members. The default is Endpoints.
	After []string
	TLS   *tls.Config // nil for plain HTTP, or to use the system's root CAs
	Login harness.Login
	// Folder is the run directory, which receives the evidence. It must be empty or not exist.
	Folder string
	// RunID identifies the run. The default is random.
	RunID string
	// CompleteWithin is how long members may take to join after the first write to the restored cluster. The default is 2 minutes.
	CompleteWithin time.Duration
	// Notify, if set, is called with every event, in order.
	Notify func(Event)
	// Tool is the version of the calling program, for the report.
	Tool string
}

// Observation is a light workload on a cluster that is taken down and recovered externally. Its methods are the phases:
//
//	Ready ── external backup, outage and recovery ── Verdict ── Close
type Observation struct {
	config     Observed
	runID      string
	oldCluster *external.Cluster // the cluster before the outage
	folder     artifacts.Folder
	events     *artifacts.Events
	ledger     *os.File
	digestKey  []byte
	observer   *observe.Observer
	sameURLs   bool // Observed.After was empty

	cancel context.CancelFunc // stops run
	ready  chan struct{}      // closed when the backup may be taken
	done   chan struct{}      // closed when run has returned

	// The remaining fields may be read only after done is closed.
	inOutage    bool
	lastWrite   time.Time            // the last acknowledged write before the outage
	stalls      []string             // earlier interruptions during which most members stayed up
	keptOwnData bool                 // the cluster continued from its own data, without a restore
	firstWrite  readiness.FirstWrite // the first write after the outage
	memberURLs  []string             // verified URLs at which the members are expected to recover; may be empty
	err         error                // the result of run
}

// Observe starts writing a small number of keys under the prefix etcd-drill/, which Close removes. It does not read or write any other key,
// and does not change the membership or any setting.
func Observe(ctx context.Context, config Observed) (o *Observation, err error) {
	if config.CompleteWithin == 0 {
		config.CompleteWithin = 2 * time.Minute
	}
	o = &Observation{
		config:    config,
		runID:     cmp.Or(config.RunID, harness.NewRunID()),
		digestKey: make([]byte, digestKeySize),
		ready:     make(chan struct{}),
		done:      make(chan struct{}),
	}
	rand.Read(o.digestKey)
	if o.oldCluster, err = o.surveyEndpoints(ctx); err != nil {
		return nil, fmt.Errorf("observe: %w", err)
	}
	if len(config.After) == 0 {
		o.sameURLs = true
		o.config.After = o.config.Endpoints
	}
	if o.folder, o.events, err = artifacts.Make(config.Folder, config.Notify); err != nil {
		return nil, fmt.Errorf("observe: %w", err)
	}
	o.events.Run = o.runID
	if o.ledger, err = artifacts.Create(o.folder.Ledger()); err != nil {
		return nil, errors.Join(fmt.Errorf("observe: %w", err), o.events.Close())
	}
	options := o.options()
	if o.observer, err = observe.Start(ctx, options); err != nil {
		return nil, errors.Join(fmt.Errorf("observe: %w", err), o.ledger.Close(), o.events.Close())
	}
	runCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	o.cancel = cancel
	go func() {
		defer close(o.done)
		o.err = o.run(runCtx)
	}()
	if err := errors.Join(o.events.Emit(EventOpened, "run %s", o.runID), o.events.Emit(EventLoading, "%s", observe.Prefix)); err != nil {
		return nil, errors.Join(err, o.Close(ctx))
	}
	return o, nil
}

func (o *Observation) connection(endpoints []string) fetch.Living {
	return fetch.Living{Endpoints: endpoints, TLS: o.config.TLS, Login: o.config.Login}
}

func (o *Observation) options() observe.Options {
	return observe.Options{
		Endpoints: o.config.Endpoints,
		After:     o.config.After,
		TLS:       o.config.TLS,
		Login:     o.config.Login,
		RunID:     o.runID,
		DigestKey: o.digestKey,
		Ledger:    o.ledger,
	}
}

// run waits for the outage and the recovery, and returns when clients can write to the recovered cluster.
func (o *Observation) run(ctx context.Context) (err error) {
	if err := o.observer.AwaitReady(ctx); err != nil {
		return err
	}
	if err := o.findMembers(ctx); err != nil {
		return err
	}
	if err := o.events.Emit(EventFilled, ""); err != nil {
		return err
	}
	close(o.ready)
	for stalled := true; stalled; {
		if stalled, err = o.awaitInterruption(ctx); err != nil {
			return err
		}
	}
	o.firstWrite, err = readiness.WaitFirstWrite(ctx, o.config.After, o.options().Access(), o.runID)
	return err
}

// awaitInterruption waits until clients cannot write, and then until a member has a leader again. It reports whether the interruption was
// only a stall, after which the same cluster resumed and the real outage is still to come.
func (o *Observation) awaitInterruption(ctx context.Context) (stalled bool, err error) {
	o.inOutage = false
	if o.lastWrite, err = o.observer.WaitForOutage(ctx); err != nil {
		return false, err
	}
	o.inOutage = true
	if err := o.events.EmitAt(o.lastWrite, EventStruck, "no client can write"); err != nil {
		return false, err
	}
	if stalled, err = o.observer.WaitForLeader(ctx); err != nil || !stalled {
		return false, err
	}
	stall := fmt.Sprintf("no client could write for %s at %s, then the same cluster resumed",
		time.Since(o.lastWrite).Round(time.Second), o.lastWrite.Format(time.TimeOnly))
	o.stalls = append(o.stalls, stall)
	return true, o.events.Emit(EventReady, "%s", stall)
}

// Ready waits until enough data has been written. Take the backup after it returns, and then cause the outage.
func (o *Observation) Ready(ctx context.Context) error {
	select {
	case <-o.ready:
		return nil
	case <-o.done:
		return o.err
	case <-ctx.Done():
		return fmt.Errorf("observe: %w", context.Cause(ctx))
	}
}

// Verdict waits until clients can write again and all members have joined, and then compares every member's data with the ledger. If the
// cluster has not recovered by the context's deadline, the outcome is Damaged. If there was no outage by then, the error wraps ErrNoOutage.
func (o *Observation) Verdict(ctx context.Context) (Verdict, error) {
	r, err := o.Report(ctx)
	return r.Verdict, err
}

// Close stops the observation and removes its keys from the cluster. It continues after ctx is canceled.
func (o *Observation) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	o.cancel()
	<-o.done
	err := errors.Join(o.observer.Close(ctx), o.ledger.Close())
	return errors.Join(err, o.events.Emit(EventClosed, ""), o.events.Close())
}
