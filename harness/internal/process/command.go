package process

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Run implements harness.Disk. It runs the tool in the disk's directory.
func (d *disk) Run(ctx context.Context, c harness.Command) error {
	if err := d.run(ctx, c); err != nil {
		return fmt.Errorf("run %s on disk %s: %w", c.Program, d.name, err)
	}
	return nil
}

func (d *disk) run(ctx context.Context, c harness.Command) error {
	binDir, err := d.site.Programs(ctx, c.Etcd)
	if err != nil {
		return err
	}
	input, err := filepath.Abs(c.Input)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(binDir, c.Program), c.Args(input)...)
	cmd.Dir = d.Dir()
	cmd.Env = environment()
	cmd.Stdout = c.Output
	cmd.Stderr = c.Output
	cmd.WaitDelay = 5 * time.Second // a child process may keep the pipes open
	return d.site.runWithName(ctx, cmd, subprocess.Name(d.site.run.ID(), d.name+"-"+c.Program))
}

// runWithName runs the command under the given process name, which lets a later cleanup find it if this process dies.
func (s *site) runWithName(ctx context.Context, cmd *exec.Cmd, name string) error {
	if err := s.Enter(); err != nil {
		return err
	}
	defer s.Leave()
	if err := s.run.Note("process", name); err != nil {
		return err
	}
	cmd.Args[0] = name + "/" + filepath.Base(cmd.Path)
	cmd.Env = append(cmd.Env, subprocess.NameVariable+"="+name)
	if err := s.starter.Start(cmd); err != nil {
		return err
	}
	err := cmd.Wait()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &exit):
		return &harness.ExitError{Code: subprocess.ExitCode(exit.ProcessState)}
	}
	return err
}
