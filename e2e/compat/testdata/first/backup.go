package first

import (
	"context"
	"os"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func serve(ctx context.Context) error { return offline.Serve(ctx, os.Stdin, os.Stdout, os.Stderr) }

func open(ctx context.Context, state string) (host.Chosen, error) {
	config := host.Config{Choice: host.Process, StateDir: state}
	return host.Open(ctx, config.WithDefaults(os.Getenv("ETCD_DRILL_IMAGE"), os.Getenv("ETCD_DRILL_BINARY")))
}

// testBackup restores a backup in ten minutes at most.
func testBackup(ctx context.Context, file string, opts drill.Options) (bool, error) {
	spec, limit := drill.DefaultSpec(), 10*time.Minute
	spec.Own = &drill.Own{File: file, Canary: "backup/time"}
	opts.Goals = drill.Goals{RTO: &limit}
	report, err := drill.Rehearse(ctx, spec, opts)
	return report.Verdict.Outcome == drill.Intact, err
}
