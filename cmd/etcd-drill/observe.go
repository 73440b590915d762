package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

type observeCommand struct {
	connection
	output
	writeToIt   bool
	afterURLs   string
	out         string
	timeout     time.Duration
	joinTimeout time.Duration
	quiet       bool
}

func newObserve() *cobra.Command {
	var o observeCommand
	cmd := &cobra.Command{
		Use:     "observe URLS",
		GroupID: groupProcedure,
		Short:   "verify how your own tooling recovers your test cluster",
		Long: `Writes to a running test cluster and records every write, while your own tooling
breaks the cluster and recovers it. When clients can write again, every member's
data is compared with the recorded writes.

The command writes at most 40 small keys per second under etcd-drill/ and
deletes them at the end. Writes go only to URLS and --after, never to the URLs
that members advertise. Other clients can keep using the cluster.

When the file "ready" appears in the --out directory, you can take the backup
and break the cluster.`,
		Example: `  etcd-drill observe https://A:2379,https://B:2379,https://C:2379 --write-to-it --out run \
    --cacert ca.pem --cert root.pem --key root-key.pem &
  until [ -e run/ready ] || ! kill -0 $!; do sleep 1; done
  ./break-and-restore.sh
  wait $!                     # 0 passed, 1 failed`,
		Args: oneArg,
		RunE: o.execute,
	}
	flags := cmd.Flags()
	flags.BoolVar(&o.writeToIt, "write-to-it", false, "allow writes to the cluster (required); never use this on a production cluster")
	flags.StringVar(&o.afterURLs, "after", "", "client URLs of the recovered cluster (default: URLS)")
	durationVar(flags, &o.joinTimeout, "complete-within", 2*time.Minute, "time limit for all members to join after the first write")
	durationVar(flags, &o.timeout, "timeout", time.Hour, "fail if the cluster has not recovered within this time")
	flags.StringVar(&o.out, "out", "", outUsage)
	o.output.add(flags)
	flags.BoolVar(&o.quiet, "quiet", false, "print only the result and errors")
	o.connection.add(flags)
	flags.Lookup("rate").Usage = "has no effect on this command"
	return cmd
}

func (o *observeCommand) execute(cmd *cobra.Command, args []string) (err error) {
	if !o.writeToIt {
		return usage(errors.New("observe writes to the cluster. If it is a test cluster, add --write-to-it"))
	}
	err = errors.Join(requirePositive("timeout", o.timeout), requirePositive("complete-within", o.joinTimeout), requireEmpty(o.out))
	if err != nil {
		return err
	}
	cluster, err := o.runningCluster(args[0])
	if err != nil {
		return err
	}
	after := &fetch.Living{}
	if o.afterURLs != "" {
		if after, err = o.runningCluster(o.afterURLs); err != nil {
			return err
		}
	}
	catchSIGPIPE()
	console := newConsole(os.Stderr)
	console.quiet = o.quiet
	defer console.close()
	id := harness.NewRunID()
	dir := cmp.Or(o.out, filepath.Join(drillsDir, id))
	ctx, cancel := context.WithTimeoutCause(cmd.Context(), o.timeout, timeoutError(o.timeout))
	defer cancel()
	console.progress("writing to the cluster")
	observation, err := drill.Observe(ctx, drill.Observed{
		Endpoints:      cluster.Endpoints,
		After:          after.Endpoints,
		TLS:            cluster.TLS,
		Login:          cluster.Login,
		Folder:         dir,
		RunID:          id,
		CompleteWithin: o.joinTimeout,
		Tool:           toolVersion(),
		Notify:         func(e drill.Event) { o.handleEvent(console, dir, e) },
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, observation.Close(ctx)) }()
	result, runErr := observation.Report(ctx)
	console.pause()
	return errors.Join(printResult(o.output, result, writeReport), markReported(runErr, result.Failure), errorForResult(result.Result()))
}

// handleEvent shows the progress. It also creates the "ready" file in the run directory when the user may break the cluster.
func (o *observeCommand) handleEvent(console *console, dir string, e drill.Event) {
	switch e.Name {
	case drill.EventFilled:
		if err := os.WriteFile(filepath.Join(dir, "ready"), nil, 0o600); err != nil {
			console.progress(err.Error())
		}
		console.progress("ready: take the backup, then break the cluster")
	case drill.EventStruck:
		console.progress("clients cannot write; waiting for the cluster to recover")
	case drill.EventReady:
		console.progress(e.Text + "; still waiting for the disaster")
	case drill.EventWritten:
		console.progress("clients can write again; waiting until all members have joined")
	case drill.EventAgreed:
		console.progress("reading the members' data")
	}
}
