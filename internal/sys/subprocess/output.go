package subprocess

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// answerWithin is how long a program may take to print its version.
const answerWithin = 20 * time.Second

// Ask returns the beginning of what a program prints for one argument, such as --version. Another program than the expected one may do
// anything instead: it gets no input, an empty folder and a deadline, and its whole process group ends with it.
func Ask(ctx context.Context, env []string, path, arg string) (_ string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerWithin, fmt.Errorf("no answer within %s", answerWithin))
	defer cancel()
	folder, err := os.MkdirTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(folder)) }()
	var printed limited
	cmd := exec.CommandContext(ctx, path, arg)
	cmd.Dir, cmd.Env, cmd.WaitDelay = folder, env, time.Second
	cmd.Stdout, cmd.Stderr = &printed, &printed
	OwnGroup(cmd)
	switch err := cmd.Run(); {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil && len(printed.text) > 0:
		return "", fmt.Errorf("%w: %q", err, printed.text)
	default:
		return string(printed.text), err
	}
}

// limited keeps the beginning of what a program prints.
type limited struct{ text []byte }

const keepBytes = 4 << 10

func (l *limited) Write(p []byte) (int, error) {
	l.text = append(l.text, p[:min(len(p), keepBytes-len(l.text))]...)
	return len(p), nil
}
