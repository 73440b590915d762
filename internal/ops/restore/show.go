package restore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// showPlan prints what the restore will do.
func (op *operation) showPlan(b backup, s situation) {
	op.linef("")
	op.field("Backup", "%s", shell.Path(b.file()))
	op.field("", "revision %d, %s, %s, SHA-256 %s", b.source.RestorePoint, english.Plural(int(b.source.Keys), "key", ""),
		humanize.IBytes(uint64(b.source.SizeBytes)), b.source.SHA256[:backupDigits])
	if saved := b.received.Time(b.source); !saved.At.IsZero() {
		op.field("", "taken %s (%s, based on the %s)", humanize.Time(saved.At), saved.At.UTC().Format(time.RFC3339), saved.Source.Description())
	}
	label := "Members"
	for _, m := range s.members {
		op.field(label, "%s %s (%s)", m.Name, m.peerURLList(), s.describe(m))
		label = ""
	}
	highest, _ := s.highestRevision()
	op.field("Cluster", "new ID %s, starting at revision %d (the highest revision seen is %d)",
		s.members.clusterID(s.plan), s.plan.revision, highest)
	if s.outgrows32Bits() {
		op.field("", "if your clients store revisions in 32 bits, specify a small --bump-revision instead")
	}
	op.field("Plan", "%s", s.plan)
	op.field("Tool", "%s", op.etcdutl.Description)
	if op.Local.DataDir != "" {
		op.showNode()
	}
}

// describe returns the state of a planned member in a few words.
func (s situation) describe(m Member) string {
	state := "not responding"
	if running, found := s.running.at(m.PeerURLs); found {
		state = map[lineage]string{
			oldCluster:   "running in the old cluster",
			planCluster:  "restored and running",
			otherCluster: "running in a different cluster",
		}[running.lineage]
	}
	if m.Name == s.self.Name {
		return "this node, " + state
	}
	return state
}

// showNode prints what happens on this node.
func (op *operation) showNode() {
	fate := "has no database"
	if op.local.DB != "" {
		fate = "its current data will be moved aside and kept"
	} else if op.noDataDir {
		fate = "does not exist"
	}
	op.field("Data", "%s (%s)", shell.Path(op.Local.DataDir), fate)
	if op.Local.WALDir != "" {
		op.field("WAL", "%s", shell.Path(op.Local.WALDir))
	}
	if unchecked := op.Local.Unchecked(); unchecked != "" {
		op.field("Settings", "%s", unchecked)
	} else {
		op.field("Settings", "from %s", op.Local.Startup.Source)
	}
	switch {
	case op.Local.Unit != nil:
		op.field("Unit", "%s will be stopped temporarily", op.Local.Unit.Name)
	case op.Local.Pods != nil:
		op.field("Pods", "%s will be stopped temporarily, and the kubelet will be restarted", list(op.Local.Pods.Names()))
	case op.local.locked:
		op.field("etcd", "is running and must be stopped first")
	}
}

// showFailure says what a refusal, an error or an interruption has left behind. It does nothing if err is nil.
func (op *operation) showFailure(err error) {
	switch {
	case err == nil, errors.Is(err, ErrNotConfirmed): // that error says so itself
	case !op.confirmed && op.canceled:
		op.linef("Nothing else was changed on this node.")
	case !op.confirmed:
		op.linef("Nothing was changed on this node.")
	case !op.exchanged:
		op.linef("The member's data was not changed.")
	default:
		op.linef("The member's data has been changed, but the previous data has been kept.")
	}
}

// locate describes where data is kept.
func locate(kept datadir.Layout) string {
	if kept.WALDir == "" {
		return shell.Path(kept.DataDir)
	}
	return shell.Path(kept.DataDir) + " and " + shell.Path(kept.WALDir)
}

// showOwner says who owns restored files that had no old files to take their owner from.
func (op *operation) showOwner() {
	kept := op.dir.Status().Pending.Kept
	if _, err := os.Stat(kept.DB()); err == nil && kept.DataDir != "" {
		return
	}
	for _, advice := range op.Local.OwnerAdvice() {
		op.linef("%s", advice)
	}
}

// showStart tells the user to start etcd.
func (op *operation) showStart() {
	if unit := op.detectedUnit(); unit != nil {
		op.linef("Start etcd on this node now with `systemctl start --no-block %s`.", unit.Argument())
		return
	}
	if op.Local.Manifest == "" {
		op.linef("Start etcd on this node now, with its usual flags.")
		return
	}
	op.linef("Start etcd on this node now by moving %s back to %s, and restart the other control plane pods and the kubelet.",
		shell.Path(op.Local.Manifest), shell.Path(op.Local.ManifestDir+string(filepath.Separator)))
}

// announce prints the command to run on the nodes that remain to be restored.
func (op *operation) announce(j job, backupFile string) {
	names := j.members.names()
	if !op.DryRun {
		names = slices.DeleteFunc(names, func(name string) bool { return name == j.Meta[metaName] })
	}
	if len(names) == 0 {
		return
	}
	op.linef("")
	op.linef("Make sure that the backup file is on %s, and run this command there:", list(names))
	op.Announce(j.plan, backupFile)
}
