package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// timeDrill leaves out what a person at the keyboard does not do: watching, and cleaning up.
func timeDrill(ctx context.Context, o options) (times seconds, err error) {
	dir, err := os.MkdirTemp("", "pairs-")
	if err != nil {
		return times, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	out := filepath.Join(dir, "drill")
	cmd := exec.CommandContext(ctx, o.drill, "rehearse", "--recovery", "snapshot", "--keys", fmt.Sprint(o.keys), "--keep", "none",
		"--out", out, "--etcd", o.image, "-w", "json")
	begin := time.Now()
	printed, err := output(cmd)
	if err != nil {
		return times, err
	}
	var summary report.Summary
	if err := json.Unmarshal(printed, &summary); err != nil {
		return times, fmt.Errorf("read drill's result: %w", err)
	}
	if len(summary.Drills) != 1 || summary.Outcome() != verify.Intact {
		return times, fmt.Errorf("the drill is %s; only an intact one is worth timing", summary.Outcome())
	}
	one := summary.Drills[0]
	outage, fence := one.Outage.Observed, one.Fence.Observed
	fetch := slices.IndexFunc(one.RTO.Parts, func(p report.Part) bool { return p.Name == report.PartFetch })
	proof := slices.IndexFunc(one.Phases, func(p report.Phase) bool { return p.Name == report.PhaseProof })
	if fetch < 0 || proof < 0 || !one.RTO.Complete {
		return times, errors.New("the drill's recovery is incomplete")
	}
	judged := one.Phases[proof].StartedAt.Add(one.Phases[proof].Duration)
	times.total = (judged.Sub(begin) - outage - fence).Seconds()
	times.note = fmt.Sprintf("windows: outage %.2f s, fence %.2f s", outage.Seconds(), fence.Seconds())
	times.recovery = (one.RTO.Total - one.RTO.Parts[fetch].After).Seconds()
	return times, nil
}

// output runs the command, and returns its standard output. An error holds all that it printed.
func output(cmd *exec.Cmd) ([]byte, error) {
	printed, err := cmd.Output()
	if failed := new(exec.ExitError); errors.As(err, &failed) {
		err = fmt.Errorf("run %s: %w\n%s%s", cmd.Path, err, printed, failed.Stderr)
	}
	return printed, err
}
