// Package doctor examines a machine: can drills run here, on what, and what is missing for more.
//
// Every finding was seen: an engine was asked, a folder written to.
package doctor

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// State is what was found.
type State string

// The states. Only No means that something is missing; the text beside it names what needs it.
const (
	Yes     State = "yes"
	No      State = "no"
	Unknown State = "unknown"
)

// Finding is one line of a Diagnosis.
type Finding struct {
	What  string `json:"what"`
	State State  `json:"state"`
	Seen  string `json:"seen"`            // what was found, or why not
	Means string `json:"meansForDrills"`  // what follows for drills
	Do    string `json:"do,omitempty"`    // what to do about it; empty if nothing
	Fatal bool   `json:"fatal,omitempty"` // no default drill can run while this is so
}

// Diagnosis is all that was found.
type Diagnosis struct {
	SchemaVersion int       `json:"schemaVersion"`
	CanRun        bool      `json:"canRun"`  // whether a default drill can run
	Runtime       string    `json:"runtime"` // on which runtime it would; empty if on none
	Findings      []Finding `json:"findings"`
}

// Examine runs all checks, one after the other, and removes everything that it makes. dir is where drills go, and state is the
// folder with the records of runs.
func Examine(ctx context.Context, cfg host.Config, dir, state string) (Diagnosis, error) {
	room, noRoom := spec.MeasureRoom(".", spec.DefaultSpec())
	dead, noRecords := harness.DeadIDs(state)
	dir, noDir := filepath.Abs(dir)
	if err := errors.Join(noRoom, noRecords, noDir); err != nil {
		return Diagnosis{}, err
	}
	d := Diagnosis{SchemaVersion: 1, CanRun: true, Runtime: string(host.Kube)}
	if cfg.Choice == host.Kube {
		d.Findings = append(examineCluster(ctx, cfg), diskFinding(room, dir))
	} else {
		engine, err := examineEngine(ctx, cfg)
		if err != nil {
			return Diagnosis{}, err
		}
		d.Runtime = string(engine.runtime)
		d.Findings = append(d.Findings, engine.finding, etcdFinding(ctx, cfg, engine))
		d.Findings = append(d.Findings, diskFinding(room, dir), memoryFinding(room, engine.runtime == host.Process))
	}
	d.Findings = append(d.Findings, folderFinding(dir), deadFinding(dead))
	for _, finding := range d.Findings {
		if finding.Fatal {
			d.CanRun, d.Runtime = false, ""
		}
	}
	return d, ctx.Err()
}
