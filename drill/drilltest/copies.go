package drilltest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/initdir"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// workerEnv is the environment variable that turns the test binary into a worker. Backups are read in a separate process, because a corrupt
// database can crash its reader.
const workerEnv = "ETCD_DRILL_TEST_WORKER"

// testDir is the directory in which the tests started. It is empty if it is unknown.
var testDir string //nolint:gochecknoglobals // only init sets it, because a test may change the directory

func init() { //nolint:gochecknoinits // the only hook that runs before the tests without requiring a TestMain
	if err := initdir.Leave(); err != nil {
		fmt.Fprintln(os.Stderr, "return to the working directory:", err)
		os.Exit(1)
	}
	linked.Main()
	if os.Getenv(workerEnv) == "" {
		testDir, _ = os.Getwd() // without it, the copies are initialized in their own directories
		return
	}
	if err := offline.Serve(os.Stdin, os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// checkEmbeddedEtcd returns an error if a copy of the test binary cannot act as etcd on the runtime. That is usually the fault of an init
// function, and must not look like a failure of etcd.
func checkEmbeddedEtcd(ctx context.Context, runtime host.Chosen) error {
	const what = "the test binary failed before it could act as etcd. Each member is a copy of that binary, " +
		"and first runs the init functions of your packages"
	switch host.Choice(runtime.Name()) {
	case host.Process:
		if err := runLocalCopy(ctx); err != nil {
			return problem.Next(fmt.Errorf("%s. The copy failed with: %w", what, err),
				"Move code that needs flags, ETCD* variables, a fixed port or a lock out of init")
		}
	case host.Docker:
		embedded := linked.Etcd()
		// The drill reports any other error, such as one for an official image.
		if _, err := runtime.Prepare(ctx, embedded.Version); err != nil && strings.Contains(err.Error(), embedded.Origin()) {
			return problem.Next(fmt.Errorf("%s. A container has none of the test's files or variables. The copy failed with: %w", what, err),
				"If the init functions need any, set ETCD_DRILL_RUNTIME=process")
		}
	default: // pods run etcd-drill's own image
	}
	return nil
}

// initTimeout is how long a copy of the test binary may take to run its init functions and print etcd's version.
const initTimeout = time.Minute

// runLocalCopy runs `etcd --version` from the test binary, in a member's environment.
func runLocalCopy(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, initTimeout, errors.New("no response within "+initTimeout.String()))
	defer cancel()
	cmd := exec.CommandContext(ctx, linked.Etcd().Program, "--version") //nolint:gosec // this binary
	cmd.Args[0] = "etcd"
	cmd.Dir = "/"
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "ETCD") })
	cmd.WaitDelay = time.Second // a child process may keep the pipes open
	output, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, output)
	}
	return nil
}
