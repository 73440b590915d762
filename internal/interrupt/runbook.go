package interrupt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/process"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
)

// Runbook is a program of the user that restores all members, on machines without data, and starts them.
type Runbook struct {
	Cluster
	Command []string
	Dir     string // in which it runs; a new folder each time if empty
	// Environment writes the files that the program gets to a folder, and returns its variables. The first differs from folder to folder.
	// dataDir returns the data directory of a member.
	Environment func(folder string, dataDir func(member string) string) ([]string, error)
	Log         string // the file to which its output is appended
}

// Runbook returns the runbook as a recovery. It runs once to see how it starts etcd: a service would do the same.
func (f *Finder) Runbook(ctx context.Context, b Runbook) (r Recovery, err error) {
	if r.Members, err = b.members(); err != nil {
		return r, err
	}
	r.Before = func(_ context.Context, folder string) (err error) {
		for _, m := range r.Members {
			err = errors.Join(err, os.Mkdir(filepath.Join(folder, m.Name), 0o700))
		}
		return err
	}
	r.Run = func(ctx context.Context, folder string) error {
		return f.runbook(ctx, b, folder, func(string) {})
	}
	folder, err := os.MkdirTemp(f.Work, "whole-")
	if err == nil {
		err = r.Before(ctx, folder)
	}
	if err == nil {
		err = f.runbook(ctx, b, folder, func(mark string) { learnFlags(ctx, r.Members, folder, mark) })
	}
	return r, errors.Join(err, os.RemoveAll(folder))
}

// runbookWithin is how long a runbook may take that is interrupted.
const runbookWithin = 2 * time.Minute

// runbook runs the runbook, calls look, and ends what the runbook has started. Its processes have the mark in their environment.
func (f *Finder) runbook(ctx context.Context, b Runbook, folder string, look func(mark string)) (err error) {
	work, err := os.MkdirTemp(f.Work, "runbook-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	env, err := b.Environment(work, func(member string) string { return filepath.Join(folder, member, DataDir) })
	if err != nil {
		return err
	}
	within, cancel := context.WithTimeoutCause(ctx, runbookWithin,
		fmt.Errorf("the runbook still runs after %s; have it start etcd in the background, and end", runbookWithin))
	defer cancel()
	code, err := userscript.Program{Site: f.Site, Command: b.Command, Env: env, Dir: cmp.Or(b.Dir, work), Log: b.Log}.Run(within)
	if err == nil && code != 0 {
		err = &harness.ExitError{Code: code}
	}
	mark := env[0]
	if err == nil {
		look(mark)
	}
	return errors.Join(err, end(context.WithoutCancel(ctx), mark))
}

// learnFlags notes how the runbook has started the members. One that it has started in another way keeps the flags that it had.
func learnFlags(ctx context.Context, members []Member, folder, mark string) {
	started := await.Condition{Name: "etcd", Timeout: 10 * time.Second} // the runbook may end before it runs
	_ = await.Until(ctx, started, func(context.Context) error {
		missing := len(members)
		running, err := process.Started(ctx, mark)
		if err != nil {
			return err
		}
		for _, one := range running {
			args, _ := one.CmdlineSliceWithContext(ctx) // it may have ended
			for i := range members {
				if m := &members[i]; startsMember(args, m.Name) {
					m.Data, m.Flags = flagsOf(args[1:], folder, m.Data)
					missing--
				}
			}
		}
		if missing > 0 {
			return fmt.Errorf("%d members were not started", missing)
		}
		return nil
	})
}

// startsMember tells whether these are the arguments of an etcd of this name.
func startsMember(args []string, name string) bool {
	line := strings.Join(args, " ") + " "
	return len(args) > 0 && filepath.Base(args[0]) == "etcd" &&
		(strings.Contains(line, "--name "+name+" ") || strings.Contains(line, "--name="+name+" "))
}

// flagsOf returns the data directory among the arguments, relative to the folder, and the other arguments.
func flagsOf(args []string, folder, usual string) (data string, others []string) {
	data = usual
	for i := 0; i < len(args); i++ {
		path, given := strings.CutPrefix(args[i], "--data-dir=")
		if args[i] == "--data-dir" && i+1 < len(args) {
			i++
			path, given = args[i], true
		}
		if !given {
			others = append(others, args[i])
		} else if inside, err := filepath.Rel(folder, path); err == nil {
			data = inside
		}
	}
	return data, others
}

// end kills what the runbook has started, and returns when it has ended.
func end(ctx context.Context, mark string) error {
	gone := await.Condition{Name: "the end of what the runbook has started", Timeout: 10 * time.Second}
	return await.Until(ctx, gone, func(ctx context.Context) error {
		left, err := process.Started(ctx, mark)
		for _, one := range left {
			err = errors.Join(err, fmt.Errorf("process %d still runs", one.Pid), one.KillWithContext(ctx))
		}
		return err
	})
}
