package drilltest_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/render"
)

// gatedOldMember is an etcd that runs a shell script before it starts as the old member of the fencing check, which is the only one with a
// second --listen-peer-urls. The script first waits for a line from the pipe "gate".
const gatedOldMember = `#!/bin/sh
dir=$(dirname "$0")
for argument; do
  case $argument in --listen-peer-urls=*) first=$peer peer=${argument#*=} ;; esac
done
if [ -n "$first" ]; then
  read -r endpoint <"$dir/gate"
  %s
fi
exec "$dir/real/etcd" "$@"
`

// joinAsLearner makes the old member join the cluster at $endpoint.
const joinAsLearner = `eval "$("$dir/real/etcdctl" --endpoints "$endpoint" member add old --learner --peer-urls "$peer" | grep CLUSTER=)"
  set -- "$@" --name old --data-dir "$dir/joined" --initial-advertise-peer-urls "$peer" --initial-cluster-state existing \
    --initial-cluster "$ETCD_INITIAL_CLUSTER"
  unset ETCD_INITIAL_CLUSTER`

// startGated starts three members of gatedOldMember, and connects to them. The old member starts when openGate is called.
func startGated(t *testing.T, tb testing.TB, script string) (etcd *drilltest.Cluster, client *clientv3.Client, openGate func()) {
	t.Helper()
	etcdtest.SkipIfShort(t)
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	t.Setenv("ETCD_DRILL_STATE_DIR", t.TempDir())
	dir := t.TempDir()
	err := errors.Join(
		linked.Etcd().Install(filepath.Join(dir, "real")),
		os.WriteFile(filepath.Join(dir, "etcd"), fmt.Appendf(nil, gatedOldMember, script), 0o700),
		os.Symlink("real/etcdctl", filepath.Join(dir, "etcdctl")),
		os.Symlink("real/etcdutl", filepath.Join(dir, "etcdutl")),
		syscall.Mkfifo(filepath.Join(dir, "gate"), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	spec := drill.DefaultSpec()
	spec.Etcd = dir
	spec.EtcdFlags = "strict-reconfig-check=false"
	etcd = drilltest.Start(tb, spec)
	config := etcd.Config()
	config.Logger = zap.NewNop()
	client = value(clientv3.New(config))
	t.Cleanup(func() { _ = client.Close() })
	return etcd, client, func() {
		if err := os.WriteFile(filepath.Join(dir, "gate"), []byte(config.Endpoints[0]+"\n"), 0o600); err != nil {
			t.Error(err)
		}
	}
}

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

func TestOldMemberThatJoinsFailsTest(t *testing.T) {
	for _, isLastStep := range []bool{true, false} {
		t.Run(fmt.Sprint("last step=", isLastStep), func(t *testing.T) {
			recorder := &cleanupRecorder{TB: &fatalRecorder{TB: t}}
			etcd, client, openGate := startGated(t, recorder, joinAsLearner)
			release, end := recorder.cleanups[0], recorder.cleanups[1]
			t.Cleanup(release)
			etcd.Do("backup: b")
			etcd.Do("kill: all")
			etcd.Do("restore: b")
			restored := value(client.Put(t.Context(), "after", "")).Header.ClusterId
			openGate()
			// The failure quotes one finding. Which one depends on whether the member finds the leader during the check, but both name the ID.
			want := fmt.Sprintf("with cluster ID %x", restored)
			if isLastStep {
				requireFailure(t, want, end)
				return
			}
			requireFailure(t, want, func() { etcd.Do("compact") })
			end()
		})
	}
}
