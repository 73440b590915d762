package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
)

// Outage describes an injected fault: the affected members and the observed effect. Use its Heal method to undo the fault.
type Outage struct {
	Fault     string    `json:"fault"`
	Target    Target    `json:"target"`
	Victims   []string  `json:"victims"`
	Survivors []string  `json:"survivors"` // members that still respond to clients
	SignalAt  time.Time `json:"signalAt"`  // immediately before the fault was injected
	EffectAt  time.Time `json:"effectAt"`  // when the effect had been observed on all victims
	Proof     Proof     `json:"proof"`

	injury  Injury
	cluster *harness.Cluster
	victims []Victim
	window  time.Duration
	isBrief bool // see Scene.Brief
	healMu  sync.Mutex
	healed  bool

	pausedLeader string    // the victim that was the leader when it was paused
	healAt       time.Time // when Heal began to undo the fault
}

// healTimeout is the timeout for Heal, which ignores the cancellation of its caller's context.
const healTimeout = time.Minute

// rollBackTimeout is the timeout for undoing a fault after the injection was canceled.
const rollBackTimeout = 10 * time.Second

func newOutage(f Fault, scene Scene, members []*harness.Member) *Outage {
	o := &Outage{
		Fault:   f.Name(),
		Target:  f.Target(),
		injury:  f.injury,
		cluster: scene.Cluster,
		window:  scene.Window,
		isBrief: scene.Brief && !f.Traits().ComesBack,
	}
	if o.window <= 0 {
		o.window = DefaultWindow
		if len(members) <= harness.TolerableLoss(scene.Cluster.Size()) {
			o.window = minorityWindow
		}
		o.window = election.Scale(o.window, electionTimeout(scene.Cluster))
	}
	spared := slices.DeleteFunc(slices.Clone(scene.Cluster.Members()), func(m *harness.Member) bool { return slices.Contains(members, m) })
	for i, m := range members {
		o.victims = append(o.victims, Victim{
			Member:      m,
			Victims:     members,
			Spared:      spared,
			Index:       i,
			Random:      rand.New(rand.NewPCG(scene.Pick.Uint64(), 0)),
			BeforeErase: scene.BeforeErase,
		})
		o.Victims = append(o.Victims, m.Name())
	}
	for _, m := range scene.Cluster.Members() {
		if f.Traits().Answers || !slices.Contains(o.Victims, m.Name()) {
			o.Survivors = append(o.Survivors, m.Name())
		}
	}
	return o
}

// LostQuorum reports whether the loss of quorum was confirmed.
func (o *Outage) LostQuorum() bool { return o.Proof.Lost }

// Traits describes the fault that was injected.
func (o *Outage) Traits() Traits {
	if o.injury != nil {
		return o.injury.Traits()
	}
	// The outage describes a fault that its creator has injected by other means.
	if builtin, ok := builtinInjuries()[o.Fault]; ok {
		return builtin.Traits()
	}
	return Traits{Name: o.Fault}
}

// ResumedLeader returns the leader that the fault paused, and the time immediately before Heal resumed it. The name is empty unless both
// have happened.
func (o *Outage) ResumedLeader() (name string, resumedAt time.Time) {
	o.healMu.Lock()
	defer o.healMu.Unlock()
	if o.pausedLeader == "" || o.healAt.IsZero() || !o.Traits().ComesBack {
		return "", time.Time{}
	}
	return o.pausedLeader, o.healAt
}

// noteLeader records whether one of the victims, which are about to be paused, is the leader. A cluster without a leader can
// still be paused.
func (o *Outage) noteLeader(ctx context.Context) {
	if leader, err := findLeader(ctx, o.cluster); err == nil && slices.Contains(o.Victims, leader.Name()) {
		o.pausedLeader = leader.Name()
	}
}

// Heal undoes the fault on every victim and waits until all members serve linearizable reads again. It is idempotent and safe for
// concurrent use. It continues even if ctx is canceled, and times out after one minute, or eight election timeouts if that is longer. If
// data was destroyed, the error wraps ErrIrreversible. Calling Heal on a nil Outage does nothing.
func (o *Outage) Heal(ctx context.Context) error {
	if o == nil {
		return nil
	}
	o.healMu.Lock()
	defer o.healMu.Unlock()
	if o.healed {
		return nil
	}
	timeout := election.Allow(healTimeout, electionTimeout(o.cluster))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	if o.healAt.IsZero() {
		o.healAt = time.Now()
	}
	if err := o.undo(ctx); err != nil {
		return err
	}
	if err := o.cluster.AwaitReady(ctx, timeout); err != nil {
		return fmt.Errorf("heal: %w", err)
	}
	o.healed = true
	return nil
}

// rollBack undoes an injection that did not complete.
//
// If ctx is done, rollBack does not wait for the cluster to recover. The cancellation may have interrupted the sending of a signal. The
// victim can then still be running when it is healed, and exit afterwards. Nothing would restart it, so the wait would time out.
func (o *Outage) rollBack(ctx context.Context) error {
	if ctx.Err() == nil {
		return o.Heal(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rollBackTimeout)
	defer cancel()
	return o.undo(ctx)
}

// undo heals every victim without waiting for the cluster to recover.
func (o *Outage) undo(ctx context.Context) error {
	_, concurrent := o.injury.(killFault) // a custom fault's Heal need not be safe for concurrent use
	var wg sync.WaitGroup
	errs := make([]error, len(o.victims))
	for i, v := range o.victims {
		heal := func() {
			if err := o.injury.Heal(ctx, v); err != nil {
				errs[i] = fmt.Errorf("heal %s: %w", v.Name(), err)
			}
		}
		if concurrent {
			wg.Go(heal)
		} else {
			heal()
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}
