package faults

import "github.com/etcd-drill/etcd-drill/harness"

// Isolate disconnects each victim from all clients and members, including the other victims, as if its network cable had been pulled. The
// process keeps running. If the runtime does not support this, Inject returns an error that wraps harness.ErrUnsupported.
func Isolate(target Target) Fault { return New(newIsolateFault(), target) }

func newIsolateFault() unresponsiveFault {
	return unresponsiveFault{
		traits: Traits{
			Name:         "isolate",
			Past:         "isolated",
			ComesBack:    true,
			Partitions:   true,
			ByHand:       "ip link set eth0 down",
			EndByHand:    "pkill -KILL -x etcd && ip link set eth0 up",
			checkSupport: func(a harness.Abilities) error { return a.Isolate },
		},
		inject:           harness.Isolate,
		heal:             harness.Rejoin,
		addressMayChange: true,
	}
}
