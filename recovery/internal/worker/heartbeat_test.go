package worker

import (
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-drill/etcd-drill/internal/k8s/stored"
)

func TestHeartbeatOf(t *testing.T) {
	renewed := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	field := func(number protowire.Number, text []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), text)
	}
	// The nesting is runtime.Unknown.raw (2), Lease.spec (2), LeaseSpec.renewTime (4) and the time's seconds (1).
	stamp := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(renewed.Unix()))
	lease := append(field(1, []byte("metadata")), field(2, append(field(1, []byte("holder")), field(4, stamp)...))...)
	object := append([]byte("k8s\x00"), append(field(1, []byte("type")), field(2, lease)...)...)
	text := []byte(`{"kind":"Lease","spec":{"renewTime":"2026-11-22T08:00:00.000000Z"}}`)
	for name, c := range map[string]struct {
		key   string
		value []byte
		want  time.Time
	}{
		"binary":                {"/registry/leases/kube-node-lease/a", object, renewed},
		"JSON":                  {"/registry/leases/kube-node-lease/a", text, renewed},
		"different prefix":      {"/tenant/leases/kube-node-lease/a", object, renewed},
		"never renewed":         {"/registry/leases/kube-node-lease/a", append([]byte("k8s\x00"), field(2, field(2, nil))...), time.Time{}},
		"truncated":             {"/registry/leases/kube-node-lease/a", object[:len(object)-3], time.Time{}},
		"text":                  {"/registry/leases/kube-node-lease/a", []byte("k8s"), time.Time{}},
		"object is not a Lease": {"/registry/pods/default/a", object, time.Time{}},
	} {
		if got := stored.LeaseRenewal([]byte(c.key), c.value); !got.Equal(c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestHeartbeatsIgnoreOneFastClock(t *testing.T) {
	now := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	lease := func(ago time.Duration) []byte {
		return []byte(`{"spec":{"renewTime":"` + now.Add(-ago).Format(time.RFC3339) + `"}}`)
	}
	for name, c := range map[string]struct {
		ago  map[string]time.Duration
		want time.Duration
	}{
		"one node, and its scheduler": {map[string]time.Duration{"kube-node-lease/a": 2 * time.Hour, "kube-system/scheduler": time.Hour},
			time.Hour},
		"one of three clocks is ahead": {
			map[string]time.Duration{
				"kube-node-lease/a": 30 * time.Hour, "kube-node-lease/b": 30 * time.Hour, "kube-node-lease/c": 22 * time.Hour,
				"kube-system/scheduler-c": 22 * time.Hour,
			}, 30 * time.Hour,
		},
		"a node is gone": {
			map[string]time.Duration{"kube-node-lease/a": time.Hour, "kube-node-lease/b": time.Hour,
				"kube-node-lease/c": 900 * time.Hour}, time.Hour,
		},
		"a future time": {map[string]time.Duration{"kube-node-lease/a": time.Hour, "kube-node-lease/b": -time.Hour}, time.Hour},
	} {
		var found heartbeats
		for key, ago := range c.ago {
			found.add([]byte("/registry/leases/"+key), lease(ago), now)
		}
		if got := now.Sub(found.consensus()); got != c.want {
			t.Errorf("%s: got %s ago, want %s", name, got, c.want)
		}
	}
}

func TestHeartbeatsStopped(t *testing.T) {
	now := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		between int // other records before each renewal
		after   int // other records after the last renewal
		want    bool
	}{
		"moved away": {20, 5000, true}, "running": {20, 20, false}, "running, with a busy client": {5000, 5000, false},
	} {
		var found heartbeats
		write := func(n int) {
			for range n {
				found.add([]byte("/orders/1"), []byte("x"), now)
			}
		}
		for i := range 3 {
			write(c.between)
			renewed := now.Add(time.Duration(10*i-900) * time.Second).Format(time.RFC3339)
			found.add([]byte("/registry/leases/kube-node-lease/a"), []byte(`{"spec":{"renewTime":"`+renewed+`"}}`), now)
		}
		write(c.after)
		if got := found.hasStopped(); got != c.want {
			t.Errorf("%s: got stopped = %t, want %t", name, got, c.want)
		}
	}
}

func TestHeartbeatsIgnoreRemovedNodes(t *testing.T) {
	now := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	var found heartbeats
	renew := func(node string, at time.Time) {
		found.add([]byte("/registry/leases/kube-node-lease/"+node), []byte(`{"spec":{"renewTime":"`+at.Format(time.RFC3339)+`"}}`), now)
	}
	for _, gone := range []string{"b", "c", "d"} {
		renew(gone, now.Add(-720*time.Hour))
	}
	for i := range 5 {
		renew("a", now.Add(time.Duration(10*(i-5))*time.Second))
	}
	if got := now.Sub(found.consensus()); got != 10*time.Second {
		t.Errorf("got %s ago, want 10s", got)
	}
}

func TestHeartbeatsAfterAllNodesStopped(t *testing.T) {
	now := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	const nodeAge = 72 * time.Hour
	for name, c := range map[string]struct {
		controllers int
		renewals    int  // by each controller, after the nodes' renewals
		resumed     bool // whether the nodes renew again at the end
		want        time.Duration
	}{
		"stopped nodes":                      {2, 150, false, 2 * time.Second},
		"many controllers with a fast clock": {100, 5, false, nodeAge},
		"resumed nodes":                      {2, 150, true, nodeAge},
	} {
		var found heartbeats
		renew := func(lease string, ago time.Duration) {
			found.add([]byte("/registry/leases/"+lease), []byte(`{"spec":{"renewTime":"`+now.Add(-ago).Format(time.RFC3339)+`"}}`), now)
		}
		renewNodes := func() {
			for _, node := range []string{"a", "b", "c"} {
				renew("kube-node-lease/"+node, nodeAge)
			}
		}
		renewNodes()
		for i := range c.renewals {
			for controller := range c.controllers {
				renew("kube-system/controller-"+strconv.Itoa(controller), time.Duration(c.renewals-i)*2*time.Second)
			}
		}
		if c.resumed {
			renewNodes()
		}
		if got := now.Sub(found.consensus()); got != c.want {
			t.Errorf("%s: got %s ago, want %s", name, got, c.want)
		}
	}
}
