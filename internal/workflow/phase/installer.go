package phase

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/admin"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// Installer gives a scenario's members the builds and flags that its steps call for. The engine and the drills of its histories share it.
type Installer struct {
	Builds   []scenario.Build
	Prepared []harness.Prepared // one for each build
	// Plan is the engine's state. During a recovery, it is the state after that recovery.
	Plan *scenario.State

	Flags  map[*harness.Member][]string // the flags from steps with which members have been installed
	Used   map[int]bool                 // the builds that members have run
	newest int                          // the last of the builds that members have run in the current history

	log []installation // in order
}

// NewInstaller returns an installer for the drill's builds, and tells the state about them.
func NewInstaller(d *Drill, state *scenario.State) *Installer {
	in := &Installer{
		Builds:   spec.Builds(d.spec),
		Prepared: d.preparedBuilds(),
		Plan:     state,
		Flags:    map[*harness.Member][]string{},
		Used:     map[int]bool{},
	}
	for i := range in.Builds {
		in.Builds[i].Version = in.Prepared[i].Version
		in.Builds[i].Rejects = map[string]string{}
	}
	state.SetUp(scenario.Setup{Builds: in.Builds, QuotaBytes: d.spec.QuotaBytes()})
	return in
}

// inScenario reports whether the drill records a scenario's history, or its crash test. Steps then decide the members' builds and flags.
func (d *Drill) inScenario() bool { return d.history.number > 0 }

// Install returns the cluster in which the named members, which are not running, have their planned builds and flags. Outside a scenario,
// it changes nothing.
func (d *Drill) Install(ctx context.Context, cluster *harness.Cluster, names ...string) (*harness.Cluster, error) {
	if !d.inScenario() {
		return cluster, nil
	}
	in := d.history.installer
	for _, name := range names {
		m, err := cluster.Member(name)
		if err != nil {
			return nil, err
		}
		in.log = append(in.log, installation{member: name, build: in.Plan.BuildOf(name), at: time.Now()})
		etcd := in.Builds[in.Plan.BuildOf(name)].Name
		flags := in.Plan.FlagsOf(name)
		if m.Etcd() == etcd && slices.Equal(in.Flags[m], flags) {
			continue
		}
		var args []string
		for _, setting := range flags {
			args = append(args, "--"+setting)
		}
		if cluster, err = cluster.Reinstall(ctx, name, etcd, args, d.NextGeneration()); err != nil {
			return nil, err
		}
		if m, err = cluster.Member(name); err != nil {
			return nil, err
		}
		in.Flags[m] = flags
	}
	return cluster, nil
}

// AllowJoining cancels a downgrade through the named member, if the scenario has left one enabled. Once a downgrade has lowered the cluster
// version, a member without data exits on any build, because it expects a cluster version above its own
// (server/etcdserver/cluster_util.go, allowedVersionRange). The members on the earlier build keep the cluster version down.
func (d *Drill) AllowJoining(ctx context.Context, cluster *harness.Cluster, via string) error {
	in := d.history.installer
	if !d.inScenario() || !in.Plan.HasChangedBuilds() {
		return nil
	}
	m, err := cluster.Member(via)
	if err != nil || !etcdversion.ReportsDowngrade(in.VersionOf(m)) {
		return err
	}
	return admin.SetDowngrade(ctx, m, "")
}

// VersionOf returns the version of the build with which a member has been installed.
func (in *Installer) VersionOf(m *harness.Member) string {
	return in.Builds[slices.IndexFunc(in.Builds, func(b scenario.Build) bool { return b.Name == m.Etcd() })].Version
}

// stepFlags returns the flags that steps have set for any of the members. It returns none outside a scenario.
func (d *Drill) stepFlags() (settings []string) {
	if !d.inScenario() {
		return nil
	}
	plan := d.history.installer.Plan
	for _, name := range plan.Members() {
		settings = append(settings, plan.FlagsOf(name)...)
	}
	return settings
}

// stepElectionTimeout returns the longest election timeout that a step has set for a member, or 0.
func (d *Drill) stepElectionTimeout() (longest time.Duration) {
	for _, setting := range d.stepFlags() {
		if strings.HasPrefix(setting, spec.ElectionFlag+"=") {
			longest = max(longest, election.Timeout([]string{setting}))
		}
	}
	return longest
}

// AskAboutFlags asks each build about the flags that it has not been asked about, and notes its objections.
func (in *Installer) AskAboutFlags(ctx context.Context, d *Drill, settings []string) error {
	for i, build := range in.Builds {
		for _, setting := range settings {
			if _, isKnown := build.Rejects[setting]; isKnown {
				continue
			}
			node := fmt.Sprintf("flag-check-%d-%d", i+1, len(build.Rejects)+1)
			reason, err := d.flagRejection(ctx, node, build.Name, setting)
			if err != nil {
				return fmt.Errorf("ask %s about the flag %s: %w", build, setting, err)
			}
			build.Rejects[setting] = reason
		}
	}
	return nil
}

// flagRejection returns a build's first objection to flags, or "" if it has none. With --version, etcd exits as soon as it has parsed its
// flags (server/etcdmain/config.go, parse).
func (d *Drill) flagRejection(ctx context.Context, name, etcd string, settings ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, ToolTimeout)
	defer cancel()
	disk, err := d.site.NewDisk(ctx, name)
	if err != nil {
		return "", err
	}
	var args []string
	for _, setting := range settings {
		args = append(args, "--"+setting)
	}
	node, err := d.site.NewNode(ctx, harness.NodeSpec{Name: name, Disk: disk, Args: append(args, "--version"), Etcd: etcd})
	if err != nil {
		return "", err
	}
	startErr := node.Start(ctx) // a runtime may notice that the process has already exited
	exit, err := node.Wait(ctx)
	if err != nil {
		return "", errors.Join(startErr, err)
	}
	rejection := flagErrorOf(ctx, node.Logs)
	if rejection == "" && exit.Code != 0 {
		return "", fmt.Errorf("etcd --version exited with code %d", exit.Code)
	}
	return rejection, nil
}

// ToolTimeout limits one command of etcdutl on a member's data directory.
const ToolTimeout = 2 * time.Minute
