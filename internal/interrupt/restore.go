package interrupt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Restore returns the restore of the first member, beside the others that were restored before. The commands restore one member each into
// DataDir, in the folder of its machine. The flags are further ones for etcd.
func (f *Finder) Restore(cluster Cluster, commands, flags []string) (r Recovery, err error) {
	if r.Members, err = cluster.members(flags...); err != nil {
		return r, err
	}
	for i := range r.Members {
		r.Members[i].Finished = i > 0
	}
	one := func(ctx context.Context, folder string, i int) error {
		return f.shell(ctx, filepath.Join(folder, r.Members[i].Name), commands[i])
	}
	r.Run = func(ctx context.Context, folder string) error { return one(ctx, folder, 0) }
	r.Before = func(ctx context.Context, folder string) error {
		for i, m := range r.Members {
			err := os.Mkdir(filepath.Join(folder, m.Name), 0o700)
			if err == nil && i > 0 {
				err = one(ctx, folder, i)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return r, nil
}

// shell runs commands in a folder, with the etcd under test first in PATH.
func (f *Finder) shell(ctx context.Context, folder, commands string) error {
	var said strings.Builder
	command := exec.CommandContext(ctx, "/bin/sh", "-c", commands)
	command.Dir, command.Stdout, command.Stderr = folder, &said, &said
	command.Env = []string{"PATH=" + f.Programs + string(os.PathListSeparator) + os.Getenv("PATH")}
	err := f.Site.RunProgram(ctx, command)
	if errors.As(err, new(*harness.ExitError)) {
		return fmt.Errorf("%w: %s", err, said.String())
	}
	return err
}
