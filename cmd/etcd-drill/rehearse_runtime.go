package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/ops/doctor"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// checkRuntime returns the usage error with which the runtime would fail to open. It contacts no runtime.
func (r *rehearseCommand) checkRuntime() error {
	_, err := host.Config{Choice: host.Choice(r.runtime), Etcd: r.spec.Etcd}.Settled()
	return cmp.Or(r.checkKubeFlags(), err)
}

// previewRuntime tells the user of a dry run if the faults would select a different runtime than usual, or prevent the rehearsals. That is
// only a warning, because the printed commands are meant for other machines. It contacts no runtime for faults that all of them support,
// and never contacts Kubernetes.
func (r *rehearseCommand) previewRuntime(ctx context.Context, specs []spec.Spec) {
	r.needs = spec.Needs(specs...)
	lacking := harness.ErrUnsupported
	bare := harness.Abilities{
		Isolate:           lacking,
		Cut:               lacking,
		LoseMachine:       lacking,
		FaultyDisks:       lacking,
		SlowNetwork:       lacking,
		ExpireCertificate: lacking,
	}
	cfg, _, err := r.config()
	if r.needs(bare) == nil || cfg.Choice == host.Kube || err != nil { // checkRuntime has reported the usage errors
		return
	}
	selection, err := doctor.Select(ctx, cfg)
	switch {
	case err != nil:
		fmt.Fprintln(r.proc.textErr(), "Warning: without --dry-run, the rehearsal would not start:", err)
	case selection.Why != "":
		printRuntimeChoice(r.proc, selection.Why)
	}
}

// printRuntimeChoice explains why the faults have selected a different runtime than usual.
func printRuntimeChoice(proc *process, why string) {
	fmt.Fprintln(proc.textErr(), "using runtime "+why)
}

// openForCaller opens the session of --app -. For the embedded etcd, --runtime auto prefers local processes, which start and restore
// faster than containers.
func (r *rehearseCommand) openForCaller(ctx context.Context) (session, error) {
	cfg, _, err := r.config()
	if err != nil {
		return session{}, err
	}
	if cmp.Or(cfg.Choice, host.Auto) != host.Auto || r.etcd != "" {
		return r.open(ctx, r.quiet)
	}
	cfg.Choice = host.Process
	local, err := host.Open(ctx, cfg)
	if err != nil {
		return session{}, err
	}
	abilities, err := local.Abilities(ctx)
	if err := errors.Join(err, local.Close()); err != nil {
		return session{}, err
	}
	if hasFaults := r.needs(abilities) == nil; !hasFaults {
		return r.open(ctx, r.quiet)
	}
	if abilities.Isolate == nil { // containers can be partitioned even if --fault does not say so, and tests rely on that
		r.spec.Fault = faults.Isolate(faults.All).Name() + "," + r.spec.Fault
	}
	r.runtime = string(host.Process)
	opened, err := r.open(ctx, r.quiet)
	opened.runtime.Why = "process, because tests are faster with local processes (use --runtime docker for containers)"
	return opened, err
}
