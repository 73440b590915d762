//go:build integration && nightly

package drilltest_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/render"
)

func TestApplicationWritesDuringFencingCheck(t *testing.T) {
	etcd, client, openGate := startGated(t, t, "")
	ctx := t.Context()
	value(client.Put(ctx, "before", ""))
	etcd.Do("pause: majority")
	etcd.Do("heal: all")
	if outage := etcd.Report().Outage; outage.QuorumLost {
		t.Errorf("the heal step waited to observe the outage: %+v", outage)
	}
	etcd.Do("backup: b")
	began := time.Now()
	etcd.Do("kill: majority")
	const wait = 500 * time.Millisecond // too short to observe the loss of quorum
	etcd.Do("wait: " + wait.String())
	etcd.Do("restore: b")
	elapsed := time.Since(began)

	openGate()
	value(client.MemberAddAsLearner(ctx, []string{"http://127.0.0.1:1"}))
	stop := make(chan struct{})
	written := make(chan int)
	go func() {
		for n := 0; ; n++ {
			select {
			case <-stop:
				written <- n
				return
			default:
				value(client.Compact(ctx, value(client.Put(ctx, strconv.Itoa(n), "")).Header.Revision))
			}
		}
	}()
	result := etcd.Report() // waits for the fencing check
	close(stop)
	if n := <-written; result.Verdict.Outcome != drill.Intact || result.Fence == nil || !result.Fence.InUse {
		t.Fatalf("after %d writes, got the verdict %+v and the fencing check %+v", n, result.Verdict, result.Fence)
	}

	recoveries := result.Scenario.Recoveries()
	if len(recoveries) != 2 || result.Outage.QuorumLost {
		t.Fatalf("got the recoveries %+v and the outage %+v, want two that did not wait to observe it", recoveries, result.Outage)
	}
	if healed := recoveries[0].RTO; healed.ClientsWaited < healed.Total {
		t.Errorf("clients waited %s for a healing that took %s", healed.ClientsWaited, healed.Total)
	}
	if restored := recoveries[1].RTO; restored.ClientsWaited < restored.Total+wait || restored.ClientsWaited > elapsed {
		t.Errorf("clients waited %s, want between %s and %s", restored.ClientsWaited, restored.Total+wait, elapsed)
	}
	var text strings.Builder
	if err := render.WriteText(&text, result, render.Style{}); err != nil || !strings.Contains(text.String(), "was without etcd for up to") {
		t.Errorf("got the error %v and a report without the clients' wait:\n%s", err, &text)
	}
}
