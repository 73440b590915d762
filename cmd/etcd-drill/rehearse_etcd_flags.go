package main

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// checkEtcdFlags returns a usage error for an --etcd-flag with which the members could not start.
func (r *rehearseCommand) checkEtcdFlags(ctx context.Context) error {
	if err := r.builds.checkFlags(ctx, r.spec, r.programOf(r.spec.Etcd) == linked.Etcd().Program); err != nil {
		return err
	}
	// The mode decides whether other builds run.
	return r.checkBuilds(ctx, spec.Spec{Etcd: r.spec.Etcd, EtcdFlags: r.spec.EtcdFlags})
}

// checkBuildsOfAll returns the first error of checkBuilds.
func (r *rehearseCommand) checkBuildsOfAll(ctx context.Context, specs []spec.Spec) error {
	for _, s := range specs {
		if err := r.checkBuilds(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// checkBuilds returns a usage error if the builds are known to rule out a rehearsal.
func (r *rehearseCommand) checkBuilds(ctx context.Context, s spec.Spec) error {
	if err := spec.CheckBuilds(s, r.askBuilds(ctx, s, nil)); err != nil {
		return usage(err)
	}
	return nil
}

// checkInstallations returns an error if the runtime cannot run one of a scenario's steps, or if the builds are known to rule one out.
func (r *rehearseCommand) checkInstallations(ctx context.Context, s spec.Spec, set scenarioSet) error {
	parsed, err := spec.ParseScenario(s)
	if err != nil {
		return err
	}
	builds := r.askBuilds(ctx, s, parsed.Steps)
	machine := explore.Machine{Runtime: r.runtime, EtcdVersions: []string{builds[0].Version, builds[len(builds)-1].Version}}
	if set.skip != nil && set.skip(s, machine) != "" {
		return nil
	}
	for _, step := range parsed.Steps {
		if err := spec.CheckRuntimeFor(r.runtime, step); err != nil {
			return spec.InScenarioFile(s, scenario.ErrorAt(step.Line, err))
		}
	}
	return spec.InScenarioFile(s, spec.CheckBuilds(s, builds))
}

// askBuilds returns the spec's builds. Those that are on this machine are asked about the flags of the spec and of the steps, and for their
// version if it matters. The run asks the others.
func (r *rehearseCommand) askBuilds(ctx context.Context, s spec.Spec, steps []scenario.Step) []scenario.Build {
	builds := spec.Builds(s)
	settings := strings.Fields(s.EtcdFlags)
	needsVersion := len(builds) > 1 || s.BumpRevision > 0 || len(steps) > 0
	for _, step := range steps {
		settings = append(settings, step.EtcdFlags...)
	}
	for i := range builds {
		build := &builds[i]
		program := r.programOf(build.Name)
		if program == "" {
			continue
		}
		build.Rejects = map[string]string{}
		for _, setting := range settings {
			build.Rejects[setting] = r.builds.rejection(ctx, program, setting)
		}
		if program == linked.Etcd().Program {
			build.Version = linked.Etcd().Version
		} else if needsVersion {
			build.Version, _ = release.ParseVersion(r.builds.ask(ctx, program, "--version")) // the run reports a build that does not work
		}
	}
	return builds
}

// programOf returns the path of a build's etcd binary, or "" if the build is neither embedded nor local.
func (h *hostFlags) programOf(etcd string) string {
	switch {
	case linked.Etcd().Is(etcd) || etcd == "" && h.runtime != string(host.Kube):
		return linked.Etcd().Program
	case release.IsProgram(etcd):
		return etcd
	case release.IsFolder(etcd):
		return filepath.Join(etcd, "etcd")
	}
	return ""
}

// localBuilds remembers the output of etcd binaries by command line, because scenario files ask the same questions.
type localBuilds map[string]string

// rejection returns an etcd binary's objection to a flag. It returns "" if there is none, or if etcd cannot be asked. With --version, etcd
// exits as soon as it has parsed its flags (server/etcdmain/config.go, parse).
func (b *localBuilds) rejection(ctx context.Context, program, setting string) string {
	return exitcause.FlagError(strings.NewReader(b.ask(ctx, program, "--"+setting, "--version")))
}

// ask returns the output of an etcd binary.
func (b *localBuilds) ask(ctx context.Context, program string, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	etcd := exec.CommandContext(ctx, program, args...)
	if output, isKnown := (*b)[etcd.String()]; isKnown {
		return output
	}
	if program == linked.Etcd().Program {
		etcd.Args[0] = "etcd"
	}
	etcd.WaitDelay = time.Second
	output, _ := etcd.CombinedOutput() // if this fails for another reason, the run reports it
	if *b == nil {
		*b = localBuilds{}
	}
	(*b)[etcd.String()] = string(output)
	return string(output)
}

// raftTimingLine returns the last line of a scenario file that sets one of the flags of spec.CheckRaftTiming.
func raftTimingLine(settings []scenario.Setting) (line int) {
	for _, setting := range settings {
		if name, _, _ := strings.Cut(strings.TrimLeft(setting.Value, "-"), "="); name == spec.HeartbeatFlag || name == spec.ElectionFlag {
			line = setting.Line
		}
	}
	return line
}
