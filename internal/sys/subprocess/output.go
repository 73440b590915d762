package subprocess

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// outputTimeout is how long a binary may take to print its version.
const outputTimeout = 20 * time.Second

// Output runs a binary with one argument, such as --version, and returns the beginning of its combined output.
//
// The binary may not be the expected one, so it runs with no input, in an empty directory and with a timeout. When the timeout expires,
// its whole process group is killed.
func Output(ctx context.Context, env []string, path, arg string) (_ string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, outputTimeout, fmt.Errorf("timed out after %s", outputTimeout))
	defer cancel()
	dir, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, filetree.RemoveAll(dir)) }()
	var output headWriter
	cmd := exec.CommandContext(ctx, path, arg)
	cmd.Dir = dir
	cmd.Env = env
	cmd.WaitDelay = time.Second
	cmd.Stdout = &output
	cmd.Stderr = &output
	SetProcessGroup(cmd)
	switch err := cmd.Run(); {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil && len(output.text) > 0:
		return "", fmt.Errorf("%w: %q", err, output.text)
	default:
		return string(output.text), err
	}
}

// headWriter is an io.Writer that keeps the first maxOutputBytes and discards the rest.
type headWriter struct{ text []byte }

const maxOutputBytes = 4 << 10

func (w *headWriter) Write(p []byte) (int, error) {
	w.text = append(w.text, p[:min(len(p), maxOutputBytes-len(w.text))]...)
	return len(p), nil
}
