package worker

import (
	"bytes"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/stored"
)

// heartbeats determines when a Kubernetes cluster was last running, based on Lease renewals. Each node uses its own clock, which can be
// hours ahead.
type heartbeats struct {
	newest     time.Time
	nodes      map[string]*node // by Lease key
	rounds     int              // highest number of renewals by any node
	sinceNode  map[string]int   // number of renewals of each controller's Lease since the last renewal by any node
	currentGap int              // number of records since the last renewal
	longestGap int              // highest number of records between two renewals that were less than a minute apart
}

// node tracks the renewals of one Kubernetes node. A node's Lease remains after the machine is gone.
type node struct {
	newest   time.Time
	renewals int
	round    int // value of heartbeats.rounds at the node's last renewal
}

// missedRounds is the number of renewals by which a running node may lag behind the others. All nodes renew at the same interval.
const missedRounds = 3

// maxControllerRenewals is how often one controller may renew its Lease between two node renewals. By default, controllers renew every 2
// seconds and nodes every 10.
const maxControllerRenewals = 30

const nodeLeases = "/leases/kube-node-lease/"

// add processes one record. Renewal times after now are ignored.
func (h *heartbeats) add(key, value []byte, now time.Time) {
	renewed := stored.LeaseRenewal(key, value)
	if renewed.IsZero() || renewed.After(now) {
		h.currentGap++
		return
	}
	if !h.newest.IsZero() && renewed.Sub(h.newest).Abs() < time.Minute {
		h.longestGap = max(h.longestGap, h.currentGap)
	}
	h.currentGap = 0
	if renewed.After(h.newest) {
		h.newest = renewed
	}
	if h.nodes == nil {
		h.nodes = map[string]*node{}
		h.sinceNode = map[string]int{}
	}
	if !bytes.Contains(key, []byte(nodeLeases)) {
		h.sinceNode[string(key)]++
		return
	}
	clear(h.sinceNode)
	n := h.nodes[string(key)]
	if n == nil {
		n = &node{}
		h.nodes[string(key)] = n
	}
	n.renewals++
	h.rounds = max(h.rounds, n.renewals)
	n.round = h.rounds
	if renewed.After(n.newest) {
		n.newest = renewed
	}
}

// hasStopped reports whether so many records follow the last renewal that Kubernetes must have stopped using this etcd. The records must
// have been added in revision order.
func (h *heartbeats) hasStopped() bool {
	// Allow ten times the longest normal gap, plus a fixed margin so that a burst of writes in a quiet cluster does not count.
	maxGap := 10*h.longestGap + 1000
	return !h.newest.IsZero() && h.currentGap > maxGap
}

// haveNodesStopped reports whether a controller kept renewing its Lease long after the last renewal by any node.
func (h *heartbeats) haveNodesStopped() bool {
	for _, renewals := range h.sinceNode {
		if renewals > maxControllerRenewals {
			return true
		}
	}
	return false
}

// consensus returns the latest time that at least half of the running nodes had reached. With fewer than three running nodes, a wrong clock
// cannot be outvoted, so it returns the latest renewal.
func (h *heartbeats) consensus() time.Time {
	var times []time.Time
	for _, n := range h.nodes {
		if h.rounds-n.round <= missedRounds {
			times = append(times, n.newest)
		}
	}
	if len(times) < 3 || h.haveNodesStopped() {
		return h.newest
	}
	slices.SortFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	return times[(len(times)-1)/2]
}
