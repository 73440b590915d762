package diagnose

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/etcd/metrics"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

func TestWhatKeepsAnIntactMemberDown(t *testing.T) {
	now := time.Unix(1e9, 0)
	terminated := func(ago, earlier time.Duration) func(*Facts) {
		return func(f *Facts) {
			f.Now = now
			f.Host.Supervisor = node.Supervisor{Unit: "kubelet", Logs: []string{"kubelet-log"}}
			f.Host.Failure.Exit = exitcause.Exit{Time: now.Add(-ago), Signal: "SIGTERM", Previous: now.Add(-ago - earlier)}
		}
	}
	onK3s := func(isActive bool) func(*Facts) {
		return func(f *Facts) {
			f.Host.Distribution = &Distribution{Title: "k3s"}
			f.Host.Commands = node.Commands{Log: "k3s-log"}
			f.Host.Supervisor = node.Supervisor{Unit: "k3s", Logs: []string{"k3s-log"}, IsActive: isActive}
		}
	}
	lockedBy := func(name string, lost ...string) func(*Facts) {
		return func(f *Facts) {
			f.run(true, nil, 2, 3)
			f.Lost = lost
			f.Host.Commands = node.Commands{}
			f.Host.Data = Data{Locked: true, HasDB: true, HasWAL: true, Member: 1, Cluster: 7, Holder: Process{PID: 42, Name: name}}
		}
	}
	expectDiagnoses(t, map[string]outage{
		"a signal":               {terminated(time.Minute, time.Hour), MembersDown, "SIGTERM stopped etcd at 2001|Start it", "stopped again"},
		"a signal after a start": {terminated(time.Minute, time.Minute), MembersDown, "stopped again|kubelet-log|start-etcd", "Start it"},
		"the same, long ago":     {terminated(time.Hour, time.Minute), MembersDown, "SIGTERM|Start it", "stopped again"},
		"a k3s that runs":        {onK3s(true), MembersDown, "k3s is running, but has not started etcd|k3s-log", "Start it"},
		"a k3s that is stopped":  {onK3s(false), MembersDown, "systemctl restart k3s|k3s-log", "k3s is running"},
		"a foreign lock":         {lockedBy("tar"), Degraded, "while process 42 (tar) has locked", "restart it"},
		"the same, if lost":      {lockedBy("tar", "m1"), MemberLost, "and process 42 (tar)", ""},
		"an etcd's lock":         {lockedBy("etcd"), Degraded, "locked by process 42 (etcd)|restart it", "will not help"},
	})
}

func TestSlowSyncsAreOnlyNoted(t *testing.T) {
	now := time.Unix(1e9, 0)
	counted := func(first, later metrics.History) func(*Facts) {
		return func(f *Facts) {
			f.Now = now
			f.run(true, nil, 1, 2)
			f.run(true, func(r *probe.Response) { r.History = first }, 3)
			f.LaterHistories = map[string]metrics.History{entry(3).ClientURLs[0]: later}
		}
	}
	stalled := metrics.History{Syncs: 1000, SyncTime: 9 * time.Second, SlowSyncs: 1, Slowest: 8 * time.Second, LeaderChanges: 2}
	changes := func(uptime time.Duration) metrics.History {
		return metrics.History{Started: now.Add(-uptime), LeaderChanges: 9}
	}
	expectDiagnoses(t, map[string]outage{
		"that continue": {
			counted(stalled, metrics.History{Syncs: 1002, SyncTime: 11400 * time.Millisecond, SlowSyncs: 3}),
			Healthy, "disk of m3 is slow: a sync took 1.2s|2 leader changes", "long past",
		},
		"that have ended": {
			counted(stalled, metrics.History{Syncs: 1100, SyncTime: 9100 * time.Millisecond, SlowSyncs: 1}),
			Healthy, "the slowest more than 8s|long past", "is slow",
		},
		"of a member that serves only its metrics": {func(f *Facts) {
			f.Host = nil
			f.URLs = entry(1).ClientURLs
			f.Responses[f.URLs[0]] = probe.Response{Err: probe.ErrSilent, History: stalled}
		}, Unknown, "Since https://m1:2379 started", ""},
		"that were not observed again": {counted(stalled, metrics.History{}), Healthy, "long past", "is slow"},
		"unlike fast ones":             {counted(metrics.History{Syncs: 1000, SyncTime: time.Second}, metrics.History{}), Healthy, "", "sync"},
		"like frequent leader changes": {counted(changes(time.Hour), metrics.History{}), Healthy, "m3 has seen 9 leader changes", "sync"},
		"unlike rare ones":             {counted(changes(1000*time.Hour), metrics.History{}), Healthy, "", "leader change"},
	})
}
