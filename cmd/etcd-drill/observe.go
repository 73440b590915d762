package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	writeToIt bool
	after     string
	out       string
	timeout   time.Duration
	within    time.Duration
	quiet     bool
}

func newObserve() *cobra.Command {
	var o observeCommand
	cmd := &cobra.Command{
		Use:     "observe URLS",
		GroupID: groupProcedure,
		Short:   "verify how your own system recovers a test cluster of yours",
		Long: `Writes to a running test cluster and records every write. Your own system breaks the cluster and recovers it, wherever that is.
When clients can write again, the data of every member is compared with the record.

It writes to the cluster: at most 40 small keys each second, below etcd-drill/, which it removes at the end.
Writes go only to URLS and --after, never to the URLs that members advertise. Others may use the cluster, too.

The file "ready" in the folder of --out says that the backup may be saved and the cluster be broken.`,
		Example: `  etcd-drill observe https://A:2379,https://B:2379,https://C:2379 --write-to-it --out run \
    --cacert ca.pem --cert root.pem --key root-key.pem &
  until [ -e run/ready ] || ! kill -0 $!; do sleep 1; done
  ./break-and-restore.sh
  wait $!                     # 0 passed, 1 failed`,
		Args: oneArg,
		RunE: o.do,
	}
	flags := cmd.Flags()
	flags.BoolVar(&o.writeToIt, "write-to-it", false, "required: allow writes to this cluster; never name a cluster in production")
	flags.StringVar(&o.after, "after", "", "client URLs of the recovered cluster (default: the same)")
	durationVar(flags, &o.within, "complete-within", 2*time.Minute, "fail if not all members have joined this long after the first write")
	durationVar(flags, &o.timeout, "timeout", time.Hour, "fail if the cluster is not back after this time")
	flags.StringVar(&o.out, "out", "", "folder for the report and its evidence; it must be empty (default: .drill/RUN)")
	o.output.add(flags)
	flags.BoolVar(&o.quiet, "quiet", false, "print the result and errors, and no progress")
	o.connection.add(flags)
	return cmd
}

func (o *observeCommand) do(cmd *cobra.Command, args []string) (err error) {
	if !o.writeToIt {
		return usage(errors.New("observe writes to this cluster; if it is a test cluster, add --write-to-it"))
	}
	if err := errors.Join(positive(o.timeout), positive(o.within), requireEmpty(o.out)); err != nil {
		return err
	}
	living, err := o.living(args[0])
	if err != nil {
		return err
	}
	after := &fetch.Living{}
	if o.after != "" {
		if after, err = o.living(o.after); err != nil {
			return err
		}
	}
	outliveReaders()
	console := newConsole(os.Stderr)
	console.quiet = o.quiet
	defer console.close()
	id := harness.NewRunID()
	folder := cmp.Or(o.out, filepath.Join(drillsDir, id))
	ctx, cancel := context.WithTimeoutCause(cmd.Context(), o.timeout, fmt.Errorf("it took longer than --timeout %s", o.timeout))
	defer cancel()
	console.progress("writing to the cluster")
	observation, err := drill.Observe(ctx, drill.Observed{
		Endpoints: living.Endpoints, After: after.Endpoints, TLS: living.TLS, Login: living.Login, Folder: folder, RunID: id,
		CompleteWithin: o.within, Tool: toolVersion(), Notify: func(e drill.Event) { o.tell(console, folder, e) },
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, observation.Close(ctx)) }()
	r, failure := observation.Report(ctx)
	console.pause()
	return errors.Join(printResult(o.output, r, writeReport), reported(failure, r.Failure), resultOf(r.Result()))
}

// tell shows the phases, and marks in the folder that the cluster may be broken.
func (o *observeCommand) tell(console *console, folder string, e drill.Event) {
	switch e.Name {
	case drill.EventFilled:
		if err := os.WriteFile(filepath.Join(folder, "ready"), nil, 0o600); err != nil {
			console.progress(err.Error())
		}
		console.progress("ready: save the backup, and then break the cluster")
	case drill.EventStruck:
		console.progress("no client can write; waiting until the cluster is back")
	case drill.EventReady:
		console.progress(e.Text + "; still waiting for the disaster")
	case drill.EventWritten:
		console.progress("clients can write again; waiting until all members have joined")
	case drill.EventAgreed:
		console.progress("reading the data of the members")
	}
}
