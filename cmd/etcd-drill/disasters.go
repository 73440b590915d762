package main

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// allDisasters is the --disaster that stands for the whole list.
const allDisasters = "all"

// disasters runs the disaster that the user chose, or all of them.
func (r *rehearseCommand) disasters(ctx context.Context, flags *pflag.FlagSet) error {
	others := []string{"members", "fault", "lose", "during", "load", "recovery", "restore-members", "dry-run", "count", "interrupt"}
	if name := firstGiven(flags, others...); name != "" {
		return usage(fmt.Errorf("--disaster goes without --%s", name))
	}
	chosen := spec.Disasters()
	if r.disaster != allDisasters {
		one, err := spec.FindDisaster(r.disaster)
		if err != nil {
			return err
		}
		if why := one.Skip(r.spec); why != "" {
			return usage(fmt.Errorf("--disaster %s %s", one.Name, why))
		}
		chosen = []spec.Disaster{one}
	}
	r.spec.Backup = drill.Before
	var specs []drill.Spec
	for _, one := range chosen {
		s := one.In(r.spec)
		if why := one.Skip(s); why != "" {
			r.skipped = append(r.skipped, report.Skipped{Disaster: one.Name, Why: why})
			continue
		}
		if err := s.Check(); err != nil {
			return err
		}
		specs = append(specs, s)
	}
	r.table = r.disaster == allDisasters
	return r.run(ctx, specs...)
}

// possible leaves out the disasters that this machine cannot provoke.
func (d *drills) possible(ctx context.Context) error {
	abilities, err := d.runtime.Abilities(ctx)
	if err != nil {
		return err
	}
	var specs []drill.Spec
	for _, s := range d.specs {
		if why := s.FaultTraits().Unable(abilities); why != nil {
			d.flags.skipped = append(d.flags.skipped, report.Skipped{Disaster: s.Disaster, Why: why.Error()})
			continue
		}
		specs = append(specs, s)
	}
	d.specs = specs
	return nil
}
