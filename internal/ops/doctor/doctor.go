// Package doctor checks whether drills can run on this machine, which runtime they would use, and what is missing.
//
// Findings come from real attempts, such as querying the container engine or writing to a directory.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/runrecord"
)

// State is the result of one check.
type State string

// The results of a check. Only No means that something is missing.
const (
	Yes     State = "yes"
	No      State = "no"
	Unknown State = "unknown"
)

// Finding describes one check and its result.
type Finding struct {
	What   string `json:"what"` // name of the check; scripts select findings by it
	State  State  `json:"state"`
	Detail string `json:"seen"`            // the observation, or the error
	Impact string `json:"meansForDrills"`  // the consequence for drills
	Remedy string `json:"do,omitempty"`    // the remedy, if one is needed
	Fatal  bool   `json:"fatal,omitempty"` // whether the problem prevents a default drill
}

// The names of checks that have a different Label. Scripts select findings by these names, so they must not change.
const (
	diskCheck      = "free disk"
	runsDirCheck   = "folder of drills"
	leftoversCheck = "no leftovers"
)

// Label returns the display form of the check's name.
func (f Finding) Label() string {
	labels := map[string]string{diskCheck: "free disk space", runsDirCheck: "output directory", leftoversCheck: "cleanup"}
	return cmp.Or(labels[f.What], f.What)
}

// Status returns the display form of the check's result.
func (f Finding) Status() string {
	switch {
	case f.Fatal:
		return "error"
	case f.State == No:
		return "warning"
	case f.State == Yes:
		return "ok"
	}
	return string(f.State)
}

// Diagnosis holds the results of all checks.
type Diagnosis struct {
	SchemaVersion int       `json:"schemaVersion"`
	CanRun        bool      `json:"canRun"`  // whether a default drill can run
	Runtime       string    `json:"runtime"` // the runtime that it would use; empty if it cannot run
	Findings      []Finding `json:"findings"`
}

// Examine runs all checks in sequence and removes everything that they create, except for an imported image. runsDir is the parent of the
// run directories, and stateDir holds the records of runs.
func Examine(ctx context.Context, cfg host.Config, runsDir, stateDir string) (Diagnosis, error) {
	measured := "."
	if _, err := os.Stat(runsDir); err == nil { // it may be on a different file system
		measured = runsDir
	}
	capacity, capacityErr := spec.MeasureRoom(measured, spec.DefaultSpec())
	deadRunIDs, recordsErr := runrecord.DeadIDs(stateDir)
	runsDir, dirErr := filepath.Abs(runsDir)
	if err := errors.Join(capacityErr, recordsErr, dirErr); err != nil {
		return Diagnosis{}, err
	}
	diagnosis := Diagnosis{SchemaVersion: 1, CanRun: true, Runtime: string(host.Kube)}
	if cfg.Choice == host.Kube {
		diagnosis.Findings = append(examineCluster(ctx, cfg), diskFinding(capacity, runsDir))
	} else {
		engine, err := examineEngine(ctx, cfg)
		if err != nil {
			return Diagnosis{}, err
		}
		diagnosis.Runtime = string(engine.runtime)
		diagnosis.Findings = append(diagnosis.Findings, engine.finding, etcdFinding(ctx, cfg, engine))
		diagnosis.Findings = append(diagnosis.Findings, diskFinding(capacity, runsDir), memoryFinding(capacity, engine.runtime == host.Process))
		if !engine.finding.Fatal {
			diagnosis.Findings = append(diagnosis.Findings, faultFindings(ctx, cfg)...)
		}
	}
	diagnosis.Findings = append(diagnosis.Findings, runsDirFinding(runsDir), leftoversFinding(deadRunIDs))
	for _, finding := range diagnosis.Findings {
		if finding.Fatal {
			diagnosis.CanRun = false
			diagnosis.Runtime = ""
		}
	}
	return diagnosis, ctx.Err()
}
