package main

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// allDisasters is the --disaster value that selects every disaster.
const allDisasters = "all"

// planDisasters plans the disaster selected by --disaster, or all of them.
func (r *rehearseCommand) planDisasters(context.Context, *pflag.FlagSet) (plan, error) {
	chosen := spec.Disasters()
	if r.disaster != allDisasters {
		disaster, err := spec.FindDisaster(r.disaster)
		if err != nil {
			return plan{}, err
		}
		if reason := disaster.Skip(r.spec); reason != "" {
			return plan{}, usage(fmt.Errorf("--disaster %s %s", disaster.Name, reason))
		}
		chosen = []spec.Disaster{disaster}
	}
	r.spec.Backup = drill.Before
	var specs []spec.Spec
	for _, disaster := range chosen {
		s := disaster.In(r.spec)
		if reason := disaster.Skip(s); reason != "" {
			r.skipped = append(r.skipped, report.SkippedScenario{File: disaster.Name, Reason: reason})
			continue
		}
		if err := s.Check(); err != nil {
			return plan{}, err
		}
		specs = append(specs, s)
	}
	r.table = r.disaster == allDisasters
	return plan{run: r.running(specs...)}, nil
}

// skipUnsupported moves the disasters whose faults the runtime cannot inject to the list of skipped disasters.
func (d *drillBatch) skipUnsupported(ctx context.Context) error {
	abilities, err := d.runtime.Abilities(ctx)
	if err != nil {
		return err
	}
	var specs []spec.Spec
	for _, s := range d.specs {
		if reason := s.FaultTraits().Unable(abilities); reason != nil {
			d.flags.skipped = append(d.flags.skipped, report.SkippedScenario{File: s.Disaster, Reason: reason.Error()})
			continue
		}
		specs = append(specs, s)
	}
	d.specs = specs
	return nil
}
