package worker

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// heartbeatOf returns when a Lease of Kubernetes was renewed; zero for any other key and for a Lease that never was.
func heartbeatOf(key, value []byte) time.Time {
	if !bytes.Contains(key, []byte("/leases/")) {
		return time.Time{}
	}
	object, binary := bytes.CutPrefix(value, []byte(protobufMark))
	if !binary {
		var lease struct {
			Spec struct {
				RenewTime time.Time `json:"renewTime"`
			} `json:"spec"`
		}
		_ = json.Unmarshal(value, &lease) // whatever else the key holds has no such time
		return lease.Spec.RenewTime
	}
	// runtime.Unknown.raw, Lease.spec, LeaseSpec.renewTime (generated.proto of k8s.io/apimachinery and k8s.io/api/coordination/v1)
	for _, number := range []protowire.Number{2, 2, 4} {
		object = protofield.First(object, number).Bytes
	}
	if seconds := protofield.First(object, 1).Varint; seconds > 0 {
		return time.Unix(int64(seconds), 0).UTC()
	}
	return time.Time{}
}

// heartbeats tells when a Kubernetes cluster was last alive. Each node writes by its own clock, and one clock can be hours ahead.
type heartbeats struct {
	newest time.Time
	nodes  map[string]*node // by key
	rounds int              // the most renewals of one node
	since  int              // records after the last renewal
	usual  int              // the most records between two renewals within a minute
}

// node is a machine of Kubernetes. Its Lease stays when the machine has left for good.
type node struct {
	newest   time.Time
	renewals int
	round    int // of the last one
}

// missedRounds is how many renewals of another node a living one can be behind. All renew as often.
const missedRounds = 3

const nodeLeases = "/leases/kube-node-lease/"

func (h *heartbeats) take(key, value []byte, now time.Time) {
	at := heartbeatOf(key, value)
	if at.IsZero() || at.After(now) {
		h.since++
		return
	}
	if !h.newest.IsZero() && at.Sub(h.newest).Abs() < time.Minute {
		h.usual = max(h.usual, h.since)
	}
	h.since = 0
	if at.After(h.newest) {
		h.newest = at
	}
	if !bytes.Contains(key, []byte(nodeLeases)) {
		return
	}
	if h.nodes == nil {
		h.nodes = map[string]*node{}
	}
	n := h.nodes[string(key)]
	if n == nil {
		n = &node{}
		h.nodes[string(key)] = n
	}
	n.renewals++
	h.rounds = max(h.rounds, n.renewals)
	n.round = h.rounds
	if at.After(n.newest) {
		n.newest = at
	}
}

// stopped reports whether so much was written after the last renewal that Kubernetes must have left this etcd to others. It needs the
// records in their order.
func (h *heartbeats) stopped() bool { return !h.newest.IsZero() && h.since > 1000+10*h.usual }

// agreed returns the newest time that half of the living nodes had reached. With fewer than three of them no clock is outvoted.
func (h *heartbeats) agreed() time.Time {
	var times []time.Time
	for _, n := range h.nodes {
		if h.rounds-n.round <= missedRounds {
			times = append(times, n.newest)
		}
	}
	if len(times) < 3 {
		return h.newest
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	return times[(len(times)-1)/2]
}
