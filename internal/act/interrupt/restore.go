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

// RestoreRecovery returns a recovery that restores the first member after all other members have been restored. commands holds one shell
// command per member, which runs in that member's host directory and restores into its subdirectory DataDir. flags are additional
// flags for etcd.
func (f *Finder) RestoreRecovery(ctx context.Context, cluster Cluster, commands, flags []string) (Recovery, error) {
	members, err := cluster.members(flags...)
	if err != nil {
		return Recovery{}, err
	}
	old, err := f.createOldData(ctx, cluster, members, nil)
	if err != nil {
		return Recovery{}, err
	}
	for i := range members {
		members[i].Restored = i > 0
	}
	restoreMember := func(ctx context.Context, dir string, i int) error {
		return f.shell(ctx, filepath.Join(dir, members[i].Name), commands[i])
	}
	return Recovery{
		Members: members,
		old:     old,
		Prepare: func(ctx context.Context, dir string) error {
			if err := f.prepareHosts(ctx, dir, members, old); err != nil {
				return err
			}
			for i := 1; i < len(members); i++ {
				if err := restoreMember(ctx, dir, i); err != nil {
					return err
				}
			}
			return nil
		},
		Run: func(ctx context.Context, dir string) error { return restoreMember(ctx, dir, 0) },
	}, nil
}

// shell runs a shell script in dir, with the etcd binaries under test first in PATH.
func (f *Finder) shell(ctx context.Context, dir, script string) error {
	var output strings.Builder
	command := exec.CommandContext(ctx, "/bin/sh", "-c", script)
	command.Dir = dir
	command.Stdout = &output
	command.Stderr = &output
	command.Env = []string{"PATH=" + f.BinDir + string(os.PathListSeparator) + os.Getenv("PATH")}
	err := f.Site.RunProgram(ctx, command)
	if errors.As(err, new(*harness.ExitError)) {
		return fmt.Errorf("%w: %s", err, output.String())
	}
	return err
}
