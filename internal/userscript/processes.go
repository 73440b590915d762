package userscript

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/shirou/gopsutil/v4/process"

	processes "github.com/etcd-drill/etcd-drill/harness/process"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const etcd = "etcd"

// Left names the programs that programs of the user have started and that still run, each once and without etcd. mark is a variable with
// its value that all of them inherit, see harness.Workplace. It is empty where the system does not show the environment of a process.
// An etcd without the variable is known by its command line.
func Left(ctx context.Context, mark string) (names []string) {
	for name := range started(ctx, mark) {
		if name != etcd {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// KillEtcds kills the etcds that programs of the user have started, and returns when they have ended.
func KillEtcds(ctx context.Context, mark string) error {
	return await.Until(ctx, await.Condition{Name: "the end of the members"}, func(ctx context.Context) error {
		left := started(ctx, mark)[etcd]
		for _, one := range left {
			_ = one.KillWithContext(ctx) // it may have ended
		}
		if len(left) > 0 {
			return fmt.Errorf("%d still run", len(left))
		}
		return nil
	})
}

// killAll kills every process that has inherited the mark, and returns when they have exited.
func killAll(ctx context.Context, mark string) error {
	condition := await.Condition{Name: "the script's child processes to exit", Timeout: 10 * time.Second}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		left, err := processes.Started(ctx, mark)
		for _, one := range left {
			err = errors.Join(err, fmt.Errorf("process %d is still running", one.Pid), one.KillWithContext(ctx))
		}
		return err
	})
}

// started returns these programs by name.
func started(ctx context.Context, mark string) map[string][]*process.Process {
	all, _ := processes.Started(ctx, mark) // the site ends them all the same
	named := map[string][]*process.Process{}
	for _, one := range all {
		if name, err := one.NameWithContext(ctx); err == nil {
			named[name] = append(named[name], one)
		}
	}
	return named
}
