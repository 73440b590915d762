package drill_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func ExampleDefaultSpec() {
	spec := drill.DefaultSpec()
	fmt.Println(spec.Members, spec.Fault, spec.Lose)

	spec.Members = 0
	fmt.Println(errors.Is(spec.Check(), drill.ErrUsage))
	// Output:
	// 3 kill quorum
	// true
}

// This example kills a majority of five members, restores the cluster and checks the recovery time.
func ExampleRehearse() {
	ctx := context.Background()
	runtime, err := host.Open(ctx, host.Config{CacheDir: "cache"})
	if err != nil {
		log.Fatal(err)
	}
	defer runtime.Close() //nolint:errcheck // Rehearse has cleaned up

	spec := drill.DefaultSpec()
	spec.Members = 5
	rto := time.Minute
	result, err := drill.Rehearse(ctx, spec, drill.Options{
		Runtime:  runtime,
		Worker:   offline.Worker{Path: "./worker"}, // a binary that calls offline.Serve
		Folder:   "run",
		StateDir: "state",
		Goals:    drill.Goals{RTO: &rto},
	})
	if err != nil {
		log.Print(err)
		return
	}
	fmt.Println(result.Result(), result.RTO.Total, result.Verdict.Loss.Writes)
}

// This example reads the recovery time, the lost writes and the longest gap in writes.
func ExampleReport() {
	var r drill.Report // from drill.Rehearse, drilltest.Run or drilltest.Cluster.Report

	fmt.Println("result:", r.Result())                 // "passed", "failed" or "unproved": the verdict, the targets and all other checks
	fmt.Println("lost writes:", r.Verdict.Loss.Writes) // acknowledged but not recovered; a lower bound if Loss.Unknown is set
	if r.RTO.Complete {
		fmt.Println("recovery time:", r.RTO.Total) // from the fault to the first acknowledged write
	}
	if r.Clients != nil { // measured in a scenario, and in a rehearsal that keeps quorum
		fmt.Println("longest gap:", r.Clients.LongestGap.Duration) // the longest time without an acknowledged write
	}
}

// This example runs the phases one by one. A test suite can add its own steps between them.
func ExampleOpen() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			log.Panic(err)
		}
	}
	var opts drill.Options // set as in the example for Rehearse, but without Goals
	d, err := drill.Open(ctx, drill.DefaultSpec(), opts)
	defer func() { check(d.Close(ctx)) }()
	check(err)

	cluster, err := d.Start(ctx)
	check(err)
	workload, err := d.StartLoad(ctx, cluster, drill.Mixed)
	check(err)
	check(workload.AwaitFilled(ctx))

	var r drill.Recovery
	r.Outage, err = d.Inject(ctx, cluster, faults.Kill(faults.Quorum))
	check(err)
	r.Source, err = d.BackupFromSurvivor(ctx, r.Outage)
	check(err)
	r.Ledger, err = workload.Stop(ctx)
	check(err)
	r.Down, err = d.StopAll(ctx, r.Outage)
	check(err)
	r.Plan, err = d.Plan(r.Source, r.Down, identity.FreshToken())
	check(err)
	r.Restored, err = d.Restore(ctx, r.Plan)
	check(err)

	verdict, err := d.Verify(ctx, r)
	check(err)
	fmt.Println(verdict.Outcome)
}

// This example verifies a recovery that is performed externally.
func ExampleObserve() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	observation, err := drill.Observe(ctx, drill.Observed{Endpoints: []string{"http://etcd.example.com:2379"}, Folder: "run"})
	if err != nil {
		log.Print(err)
		return
	}
	defer observation.Close(ctx) //nolint:errcheck // the next observation removes any remaining keys
	verdict, err := observation.During(ctx, func(context.Context) error {
		// Take a backup, take the cluster down and restore it here.
		return nil
	})
	fmt.Println(verdict.Outcome, err)
}

func ExampleJudge() {
	verdict, err := drill.Judge("no-such-run")
	if errors.Is(err, drill.ErrNoDrill) {
		fmt.Println("no evidence in this directory")
		return
	}
	fmt.Println(verdict.Outcome, err)
	// Output: no evidence in this directory
}
