package faults

import (
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Traits describes a fault for the code that plans a drill, reports on it or recovers from it. Check a trait instead of comparing fault
// names.
type Traits struct {
	// Name is the fault's name on the command line, for example "kill".
	Name string
	// Past describes the effect on the victims in the past tense, for example "killed".
	Past string
	// Destroys reports whether the victims lose their data, so that the fault cannot be healed without a restore.
	Destroys bool
	// Damages reports whether the victims are left with corrupt files.
	Damages bool
	// SparesWAL reports whether a fault that destroys data leaves the victims' write-ahead logs intact.
	SparesWAL bool
	// TearsWAL reports whether the victims are left with an incomplete record at the end of their write-ahead logs. Heal confirms that etcd
	// has removed it, so call Heal even if the victims were restarted by other means.
	TearsWAL bool
	// Flushes reports whether the victims write all applied entries to their databases before they exit.
	Flushes bool
	// ComesBack reports whether the victims keep running and rejoin the cluster as soon as the fault is healed.
	ComesBack bool
	// Pauses reports whether the victims' processes are suspended. A lease that is lost after such a fault has hit the leader causes only a
	// warning, because that is a known bug of etcd.
	Pauses bool
	// Answers reports whether the victims keep responding to clients.
	Answers bool
	// Bearable reports whether a cluster can keep working, more slowly, even if all of its members are affected. That is not certain
	// with a large Delay or Loss; see Degrades.
	Bearable bool
	// Delay is the average time that the fault adds to each sync or round trip, or 0 if it has no such option. See [WithDelay].
	Delay time.Duration
	// Jitter is how far a single delay can deviate from Delay. It is 0 after WithDelay.
	Jitter time.Duration
	// Loss is the share of the packets that the fault drops, or 0 if it has no such option. See [WithLoss].
	Loss float64
	// FaultyDisks reports whether the victims need disks that support fault injection.
	FaultyDisks bool
	// SlowNetwork reports whether the victims need a network that can delay packets.
	SlowNetwork bool
	// Partitions reports whether the victims need a network that can separate them from other members or from clients.
	Partitions bool
	// NeedsTLS reports whether the victims must use TLS.
	NeedsTLS bool
	// MinValueBytes is the size that the workload's values must at least have for the fault to work, or 0 if any size will do.
	MinValueBytes int
	// ByHand is a shell command that causes the same fault on a member's host, except that it does not delete data.
	ByHand string
	// EndByHand is a shell command that permanently stops a victim that would otherwise rejoin the cluster. It is empty unless ComesBack is
	// true.
	EndByHand string

	// mayOverwhelm is set if the fault would be Bearable with a smaller Delay or Loss.
	mayOverwhelm bool
	// checkSupport implements Unable. It is nil if every runtime supports the fault.
	checkSupport func(harness.Abilities) error
}

// Degrades reports whether the fault only slows its victims down. Unless the fault is also Bearable, it depends on timing whether they can
// still take part in Raft, so neither quorum nor its loss is certain.
func (t Traits) Degrades() bool { return t.Bearable || t.mayOverwhelm }

// setBearable sets the traits of a fault that degrades its victims.
func (t *Traits) setBearable(bearable bool) {
	t.Bearable = bearable
	t.mayOverwhelm = !bearable
}

// Unable returns an error that explains why a runtime with the given abilities cannot inject the fault, or nil if it can.
func (t Traits) Unable(abilities harness.Abilities) error {
	if t.checkSupport == nil {
		return nil
	}
	return t.checkSupport(abilities)
}
