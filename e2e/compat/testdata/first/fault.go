package first

import (
	"context"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// shutdown stops a member as systemd does.
type shutdown struct{}

func (shutdown) Name() string { return "shutdown" }

func (shutdown) Hit(ctx context.Context, v faults.Victim) error {
	return v.Signal(ctx, harness.Terminate)
}

func (shutdown) Took(ctx context.Context, v faults.Victim) error {
	_, err := v.Wait(ctx)
	return err
}

func (shutdown) Heal(ctx context.Context, v faults.Victim) error { return v.Start(ctx) }

func shutDownQuorum() faults.Fault { return faults.New(shutdown{}, faults.Quorum) }
