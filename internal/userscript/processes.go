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

// etcdName is the process name of an etcd server.
const etcdName = "etcd"

// RunningCommands returns the sorted, distinct names of the running processes that the user's scripts started, except etcd.
//
// mark is a NAME=VALUE environment entry that all such processes inherit. The result is empty on systems that do
// not expose the environment of a process.
func RunningCommands(ctx context.Context, mark string) (names []string) {
	for name := range processesByName(ctx, mark) {
		if name != etcdName {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// KillEtcds kills the etcd processes that the user's scripts started, and waits until they have exited. mark is the NAME=VALUE
// environment entry that these processes inherit. An etcd that did not inherit the entry is recognized by its command line.
func KillEtcds(ctx context.Context, mark string) error {
	return await.Until(ctx, await.Condition{Name: "the members to exit"}, func(ctx context.Context) error {
		running := processesByName(ctx, mark)[etcdName]
		for _, proc := range running {
			_ = proc.KillWithContext(ctx) // it may already have exited
		}
		if len(running) > 0 {
			return fmt.Errorf("etcd processes still running: %d", len(running))
		}
		return nil
	})
}

// killAll kills every process that has inherited the mark, and returns when they have exited.
func killAll(ctx context.Context, mark string) error {
	condition := await.Condition{Name: "the script's child processes to exit", Timeout: 10 * time.Second}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		running, err := processes.Started(ctx, mark)
		for _, proc := range running {
			err = errors.Join(err, fmt.Errorf("process %d is still running", proc.Pid), proc.KillWithContext(ctx))
		}
		return err
	})
}

// processesByName returns the processes that have inherited the mark, grouped by name.
func processesByName(ctx context.Context, mark string) map[string][]*process.Process {
	procs, _ := processes.Started(ctx, mark) // any process that is missed here is killed when the run cleans up
	byName := map[string][]*process.Process{}
	for _, proc := range procs {
		if name, err := proc.NameWithContext(ctx); err == nil {
			byName[name] = append(byName[name], proc)
		}
	}
	return byName
}
