// Package promised refers to each Go name that the last release has promised: those in its manual, in the manual's examples, and in the
// scenarios that import only supported packages. TestLastReleasesProgramsCompile compiles it in a separate module.
//
// Remove a name only together with an upgrade step in CHANGELOG.md.
package promised

import (
	"github.com/etcd-drill/etcd-drill/docs/examples/recovery/deltas"
	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/fixture"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// The names in docs/examples/recovery/deltas.
var _ = []any{deltas.Read, deltas.Record}

func _(v deltas.Revision) { _ = []any{v.Apply} }

// The names in drill.
var _ = []any{
	drill.After, drill.Before, drill.Changed, drill.Damaged, drill.Deaf, drill.DefaultSpec, drill.Ended, drill.ErrNoDrill,
	drill.ErrNotServing, drill.ErrTwoLineages, drill.ErrUsage, drill.Heavy, drill.Intact, drill.Judge, drill.KeepAll,
	drill.LeaderPartition, drill.LineageOf, drill.Lost, drill.MemberAdd, drill.Missing, drill.Mixed, drill.Observe, drill.Open,
	drill.Phantom, drill.Puts, drill.Rehearse, drill.Restoring, drill.Rewound, drill.Stray, drill.WatchGap, drill.WatchOrder,
	new(drill.FindingKind), new(drill.Kubernetes), new(drill.Ledger), new(drill.Moment), new(drill.Outcome), new(drill.When),
	new(drill.Workload),
}

func _(v drill.Down) { _ = []any{v.Cluster, v.Layout} }

func _(v drill.Drill) {
	_ = []any{
		v.AddLearner, v.Backup, v.BackupFrom, v.BackupFromSurvivor, v.BestSurvivor, v.Close, v.CopyDB, v.Folder, v.Follow, v.Heal, v.Inject,
		v.Plan, v.PlanForce, v.PlanReplace, v.Promote, v.Rebuild, v.Restore, v.RestorePrepared, v.Security, v.Start, v.StartLoad, v.StopAll,
		v.Verify, v.VerifyHealed, v.Watch,
	}
}

func _(v drill.Finding) { _ = []any{v.Key, v.Kind, v.Text} }

func _(v drill.Goals) { _ = []any{v.RTO} }

func _(v drill.Healed) { _ = []any{v.Canary, v.Cluster, v.Ledger, v.Outage, v.Route} }

func _(v drill.Lineage) { _ = []any{v.Continues, v.Revision} }

func _(v drill.Load) { _ = []any{v.AwaitFilled, v.AwaitMore, v.Stop} }

func _(v drill.Observation) { _ = []any{v.Close, v.During, v.Report} }

func _(v drill.Observed) {
	_ = []any{v.Endpoints, v.Folder, v.Goals, v.Login, v.Members, v.PortForward, v.RequireRestore, v.TLS}
}

func _(v drill.Options) { _ = []any{v.Folder, v.Goals, v.Runtime, v.StateDir, v.Worker} }

func _(v drill.Outage) { _ = []any{v.Outage} }

func _(v drill.PortForward) { _ = []any{v.Context, v.Kubeconfig, v.Namespace} }

func _(v drill.Recovery) {
	_ = []any{v.Down, v.Healed, v.Ledger, v.Outage, v.Plan, v.Restored, v.Source, v.Watching}
}

func _(v drill.Report) {
	_ = []any{
		v.Clients, v.Clients.LongestGap.Duration, v.Folder, v.Identity, v.Identity.NewCluster, v.Identity.NewMembers, v.Identity.OldCluster,
		v.Identity.OldMembers, v.Identity.PlannedCluster, v.Outage, v.Outage.Fault, v.Plan, v.Plan.Commands, v.Plan.HashChecked,
		v.Plan.Warnings, v.RTO, v.RTO.Total, v.Result, v.Runtime, v.Runtime.Name, v.Scenario, v.Scenario.NotRun, v.Scenario.Recoveries,
		v.Scenario.Recoveries()[0].NewCluster, v.Scenario.Recoveries()[0].OldCluster, v.Scenario.Recoveries()[0].Plan, v.Verdict,
	}
}

func _(v drill.RestoredCluster) { _ = []any{v.Canary, v.Canary.Revision, v.Cluster} }

func _(v drill.Spec) {
	_ = []any{
		v.AcceptRestart, v.Auth, v.Backup, v.BackupCommand, v.BumpRevision, v.Check, v.Disaster, v.During, v.Etcd, v.EtcdFlags, v.Fault,
		v.History, v.IntermediateEtcd, v.Interrupt, v.InterruptAt, v.Keys, v.Known, v.Kubernetes, v.Lose, v.Members, v.ParseFault,
		v.RestoreCommand, v.RestoreEtcd, v.Route, v.Runbook, v.Scenario, v.Seed, v.SeparateWAL, v.Source, v.TLS, v.ValueBytes, v.Workers,
		v.Workload,
	}
}

func _(v drill.Verdict) {
	_ = []any{
		v.Claims, v.Explanation, v.Findings, v.Hazards, v.Loss, v.Loss.Unknown, v.Loss.Writes, v.Outcome, v.RestorePoint, v.Tally,
		v.Tally.Unknown,
	}
}

func _(v drill.Watching) {
	_ = []any{
		v.Prove, v.Seen, v.Seen[0].Cancelled, v.Seen[0].Clusters, v.Seen[0].FirstHeard, v.Seen[0].Heard, v.Seen[0].Last, v.Seen[0].Made,
		v.Seen[0].Name,
	}
}

// The names in drill/drilltest.
var _ = []any{
	drilltest.Diverged, drilltest.Open, drilltest.RecoveryScenarios, drilltest.Refused, drilltest.Restoring,
	drilltest.RestoringWithNewToken, drilltest.Run, drilltest.RunRecovery, drilltest.Split, drilltest.Start, drilltest.Stuck,
	drilltest.WithContext, new(drilltest.Dirs), new(drilltest.Method), new(drilltest.Outcome),
}

func _(v drilltest.Cluster) {
	_ = []any{
		v.Backup, v.CertificateFiles, v.Config, v.CopyDB, v.CopyDirs, v.Disconnect, v.Do, v.Endpoint, v.Finish, v.Heal, v.Inject, v.Member,
		v.Outage, v.Reconnect, v.Report, v.Restore, v.RestoreCorrupt, v.RestoreWith, v.RestoreWithoutBump, v.StartWorkload, v.StartWrongly,
		v.UseBackup, v.UseRestore,
	}
}

func _(v drilltest.Mistake) { _ = []any{v.Backup, v.By, v.Dirs, v.Members} }

func _(v drilltest.RestoreOptions) { _ = []any{v.Members} }

func _(v drilltest.RestoreRequest) {
	_ = []any{v.Backup, v.Bump, v.DataDir, v.InitialCluster, v.Name, v.PeerURL, v.Token, v.WALDir}
}

// The names in drill/matchers.
var _ = []any{
	matchers.BeDamaged, matchers.BeInconclusive, matchers.BeIntact, matchers.HaveFreshClusterID, matchers.HaveIntactKeyspace,
	matchers.HaveKeptQuorum, matchers.HaveLostAtMost, matchers.HaveLostQuorum, matchers.HaveRecoveredWithin, matchers.WithFinding,
	new(matchers.FindingWanted),
}

// The names in faults.
var _ = []any{
	faults.All, faults.CrashLoop, faults.ErrIrreversible, faults.ExpireCert, faults.FailDisk, faults.FullDisk, faults.HangDisk,
	faults.Isolate, faults.Kill, faults.Lag, faults.Leader, faults.LoseNode, faults.LosePower, faults.LossyNetwork, faults.Members,
	faults.Minority, faults.Names, faults.New, faults.Parse, faults.Partition, faults.Pause, faults.Quorum, faults.Roll, faults.SlowDisk,
	faults.SlowNetwork, faults.Stop, faults.TearLog, faults.Unlink, faults.Wipe, faults.WithDelay, faults.WithLoss, new(faults.Target),
}

func _(v faults.Fault) { _ = []any{v.Injury, v.Name, v.Target, v.Traits} }

func _(v faults.Injury) { _ = []any{v.Heal, v.Hit, v.Took, v.Traits} }

func _(v faults.Outage) { _ = []any{v.Fault, v.Survivors, v.Traits, v.Victims} }

func _(v faults.Traits) { _ = []any{v.Destroys, v.Name, v.NeedsTLS, v.Partitions, v.Past} }

func _(v faults.Victim) { _ = []any{v.Member} }

// The names in fixture.
var _ = []any{fixture.Observe, fixture.Start}

func _(v fixture.Cluster) {
	_ = []any{v.CAFile, v.CertFile, v.Do, v.Endpoints, v.Finish, v.KeyFile, v.Password, v.TLS, v.User}
}

func _(v fixture.Observation) { _ = []any{v.Finish} }

func _(v fixture.Result) { _ = []any{v.LostWrites, v.Outage, v.Report, v.Verdict} }

func _(v fixture.TB) {
	_ = []any{v.Cleanup, v.Errorf, v.Failed, v.Fatalf, v.Helper, v.Logf, v.Skipped}
}

// The names in harness.
var _ = []any{
	harness.EngineOf, harness.ErrNoLog, harness.ErrNoLogin, harness.ErrUnsupported, harness.Flags, harness.NewLayout, harness.NewRun,
	harness.Patient, harness.Prepare, harness.QuorumOf, harness.RemovedNotice, harness.Serializable, harness.Terminate, harness.Unsupported,
	harness.WALName, new(harness.Consistency), new(harness.DialOption), new(harness.Engine), new(harness.Exit), new(harness.HostPlaces),
	new(harness.Kept), new(harness.Placer), new(harness.Signal),
}

func _(v harness.Access) { _ = []any{v.Login} }

func _(v harness.Addition) { _ = []any{v.Generation, v.Learner, v.Seat, v.Via, v.Within} }

func _(v harness.Cluster) {
	_ = []any{v.Add, v.AwaitReady, v.ID, v.Keep, v.Layout, v.Member, v.Members, v.Remove, v.Site, v.Size, v.Start}
}

func _(v harness.ClusterSpec) {
	_ = []any{v.Args, v.Disks, v.Etcd, v.Generation, v.Kept, v.Layout, v.Security}
}

func _(v harness.Disk) { _ = []any{v.CopyTo, v.Fetch} }

func _(v harness.Endpoint) { _ = []any{v.Client} }

func _(v harness.Layout) { _ = []any{v.ClusterID, v.InitialCluster, v.Names, v.Seats, v.Token} }

func _(v harness.Local) { _ = []any{v.DataDir} }

func _(v harness.Login) { _ = []any{v.Password, v.User} }

func _(v harness.Member) {
	_ = []any{
		v.AwaitLed, v.AwaitReady, v.Dial, v.Disk, v.Endpoint, v.Etcd, v.ExpectEnd, v.ID, v.Kill, v.LastLines, v.Local, v.Logs, v.Name, v.Probe,
		v.Reaches, v.Said, v.Signal, v.Start, v.Stop, v.Wait,
	}
}

func _(v harness.Place) { _ = []any{v.DataDir, v.PeerURL} }

func _(v harness.Prepared) { _ = []any{v.Version} }

func _(v harness.Probe) { _ = []any{v.Client, v.Close, v.HashKV, v.Read} }

func _(v harness.Reading) { _ = []any{v.Revision} }

func _(v harness.Run) { _ = []any{v.Close} }

func _(v harness.RunConfig) { _ = []any{v.Engine, v.Runtime, v.StateDir, v.WorkDir} }

func _(v harness.Runtime) { _ = []any{v.Name, v.Open, v.Prepare} }

func _(v harness.Seat) { _ = []any{v.Name, v.PeerURL} }

func _(v harness.Security) { _ = []any{v.Certify} }

func _(v harness.Site) { _ = []any{v.Close, v.Place} }

func _(v harness.StartOptions) { _ = []any{v.Places, v.TLS} }

// The names in harness/host.
var _ = []any{host.Docker, host.Kube, host.Open, host.Process, new(host.Choice)}

func _(v host.Chosen) { _ = []any{v.Runtime} }

func _(v host.Config) { _ = []any{v.CacheDir, v.Choice, v.Linked} }

func _(v host.Runtime) { _ = []any{v.Close} }

// The names in harness/identity.
var _ = []any{
	identity.ComputeClusterID, identity.ComputeMemberID, identity.FreshToken, new(identity.ClusterID), new(identity.MemberID),
	new(identity.Token),
}

// The names in harness/linked.
var _ = []any{linked.Etcd, linked.Main}

// The names in harness/release.
var _ = []any{release.Build, release.Default, release.Full, release.IsFolder}

func _(v release.Binaries) { _ = []any{v.Etcd} }

func _(v release.Linked) { _ = []any{v.Install, v.Is} }

func _(v release.Request) { _ = []any{v.CacheDir, v.Version} }

// The names in recovery.
var _ = []any{
	recovery.CheckVersion, recovery.DBCopy, recovery.DoErase, recovery.ErrVersionRefused, recovery.NewPlan, recovery.ProvedBad,
	recovery.RouteForce, recovery.RouteReplace, recovery.RouteReplay, recovery.RouteRestart, recovery.SavedSnapshot, recovery.UsualBump,
	recovery.WithBump, recovery.WithSeats, new(recovery.Kind), new(recovery.PlanOption), new(recovery.Route), new(recovery.Step),
	new(recovery.Verb),
}

func _(v recovery.MemberPlan) { _ = []any{v.DataDir, v.Name} }

func _(v recovery.Plan) {
	_ = []any{v.ClusterID, v.Commands, v.Joining, v.Layout, v.Members, v.Revision, v.Steps, v.Version}
}

func _(v recovery.Restored) { _ = []any{v.Disks, v.Generation} }

func _(v recovery.Source) {
	_ = []any{
		v.Alarms, v.Distribution, v.Hashed, v.Keys, v.Kind, v.LastRecord, v.Member, v.Members, v.Path, v.RestorePoint, v.SHA256,
		v.StorageVersion,
	}
}

// The names in recovery/offline.
var _ = []any{offline.Check, offline.Serve, new(offline.CheckOption)}

func _(v offline.Worker) { _ = []any{v.Env, v.Path, v.Scratch} }
