package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

var (
	// ErrSettings means that etcd would not serve the restored data with the settings that it starts with.
	ErrSettings = errors.New("etcd would not serve the restored data")
	// ErrChangesOldData means that etcd would change the member list in the data that an undo puts back.
	ErrChangesOldData = errors.New("etcd would change the old data when it starts")
	// ErrEmptyBackup means that the backup has no keys, and that the user has not insisted on it.
	ErrEmptyBackup = errors.New("the backup has no keys")
)

const (
	noticeSettings    noticeKind = "settings"
	noticeLaterWrites noticeKind = "later writes"
	noticeMemberID    noticeKind = "member ID"
)

// checkSettings compares the settings with which etcd starts with the member that it must start as. It returns an error if etcd will not
// serve the restored data, and notices if it might not. source is the zero value if an interrupted restore continues without the backup.
func (op *operation) checkSettings(ctx context.Context, members Members, self Member, source recovery.Source) ([]notice, error) {
	if self.Name == "" {
		return nil, nil
	}
	var notices []notice
	version, err := op.Local.Version(ctx)
	if err != nil {
		notices = append(notices, noticef(noticeSettings, "Could not check that the etcd of %s can start on the backup: %v.",
			op.Local.Startup.Source, err))
	}
	warning, err := checkVersion(source, version)
	if err != nil {
		return nil, err
	}
	if warning != "" {
		notices = append(notices, noticef(noticeBackup, "%s.", warning))
	}
	problems := slices.Concat(op.directoryProblems(ctx), op.Local.Check(ctx, node.Expected{
		Name:          self.Name,
		PeerURLs:      self.PeerURLs,
		HasPeers:      len(members) > 1,
		DatabaseBytes: source.SizeBytes,
		Version:       version,
	}))
	if len(members) > 1 {
		problems = append(problems, op.Local.CheckPeerIdentity(self.PeerURLs)...)
	}
	for _, problem := range problems {
		notices = append(notices, noticef(noticeSettings, "%s.", problem.Text))
	}
	notices = append(notices, addressNotices(ctx, op.Local, self)...)
	if op.Local.Unit != nil {
		dependents, err := op.Local.Unit.Dependents(ctx)
		if err != nil {
			return nil, err
		}
		if len(dependents) > 0 {
			notices = append(notices, noticef(noticeSettings, "systemd stops %s together with etcd. Afterward, run `systemctl start %s`.",
				list(dependents), strings.Join(dependents, " ")))
		}
	}
	return notices, refusalFor(problems)
}

// addressNotices warns if only its name has selected the member, and its peer URLs lead to a different host.
func addressNotices(ctx context.Context, local node.Member, self Member) []notice {
	if len(local.AdvertisedPeerURLs()) > 0 || !node.LacksAddress(ctx, self.PeerURLs) {
		return nil
	}
	return []notice{noticef(noticeSettings, "The peer URL of %s is %s, but this host does not have that address. Check --name. If the "+
		"addresses have changed since the backup, specify every member with --member NAME=PEER-URL.", self.Name, self.peerURLList())}
}

// checkVersion returns an error wrapping recovery.ErrVersionRefused if that version of etcd would not start on the restored data. An
// empty version is not checked.
func checkVersion(source recovery.Source, version string) (warning string, err error) {
	if _, err := recovery.CheckVersion(source.ClusterVersion, version); err != nil {
		return "", err
	}
	return recovery.CheckVersion(source.StorageVersion, version)
}

// refusalFor returns an error that lists all problems if any of them is certain, so that the user can fix them together.
func refusalFor(problems []node.Problem) error {
	if !slices.ContainsFunc(problems, func(p node.Problem) bool { return p.Certain }) {
		return nil
	}
	var texts []string
	for _, p := range problems {
		texts = append(texts, p.Text)
	}
	return fmt.Errorf("%w.\n%s", ErrSettings, strings.Join(texts, ".\n"))
}

// checkNotEmpty refuses a backup without keys. It usually comes from a member that had started as an empty cluster, or from a cluster
// that has only v2 keys.
func checkNotEmpty(source recovery.Source, force bool) error {
	if source.Keys > 0 || force {
		return nil
	}
	return problem.Next(fmt.Errorf("%w, so the restored cluster would be empty. Keys that were written with the v2 API are never part of a "+
		"snapshot", ErrEmptyBackup), "Use a different backup, or add --force to restore this one")
}

// checkResumed checks etcd's settings before an interrupted restore continues.
func (op *operation) checkResumed(ctx context.Context, j job) error {
	notices, err := op.checkSettings(ctx, j.members, j.self(), recovery.Source{})
	if err == nil {
		op.warnings(notices)
	}
	return err
}

// checkOldMembership refuses to start etcd on the data that a job has kept, if that would change the member list in it. If the user starts
// etcd, it only warns.
func (op *operation) checkOldMembership(j job) error {
	problems := op.Local.CheckMembership(len(j.kept.Members) != 1 && j.Kept.DataDir != "" && op.service() != nil)
	if slices.ContainsFunc(problems, func(p node.Problem) bool { return p.Certain }) {
		return fmt.Errorf("%w.\n%s", ErrChangesOldData, problems[0].Text)
	}
	for _, problem := range problems {
		op.warnings([]notice{noticef(noticeSettings, "%s.", problem.Text)})
	}
	return nil
}

// self returns the member that the job has restored.
func (j job) self() Member { return j.members[j.members.index(j.Meta[metaName])] }
