package faults_test

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

// shutdown is a custom fault that shuts a member down gracefully.
type shutdown struct{}

func (shutdown) Traits() faults.Traits { return faults.Traits{Name: "shutdown", Past: "shut down"} }

func (shutdown) Hit(ctx context.Context, v faults.Victim) error {
	return v.Signal(ctx, harness.Terminate)
}

func (shutdown) Took(ctx context.Context, v faults.Victim) error {
	_, err := v.Wait(ctx)
	return err
}

func (shutdown) Heal(ctx context.Context, v faults.Victim) error {
	if _, err := v.Endpoint(ctx); err == nil {
		return nil // the member is running
	}
	return v.Start(ctx)
}

// This example defines a custom fault, which you can pass to the Inject method of a drilltest.Cluster like a built-in one.
func Example() {
	builtin := faults.Kill(faults.Members("m1", "m3"))
	custom := faults.New(shutdown{}, faults.Leader)
	fmt.Println(builtin.Name(), builtin.Target())
	fmt.Println(custom.Name(), custom.Target())
	// Output:
	// kill m1,m3
	// shutdown leader
}
