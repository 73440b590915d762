package artifacts

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/etcd-drill/etcd-drill/harness"
)

// KeepLogs keeps the logs of all members of these clusters.
func (f Folder) KeepLogs(ctx context.Context, clusters []*harness.Cluster) error {
	var failures []error
	saved := map[string]bool{} // a member can be in several clusters, if others joined or left
	for _, cluster := range clusters {
		for _, m := range cluster.Members() {
			if !saved[m.NodeName()] {
				failures = append(failures, f.KeepLog(ctx, m))
			}
			saved[m.NodeName()] = true
		}
	}
	return errors.Join(failures...)
}

// KeepLog keeps the log of a member, if it was ever started.
func (f Folder) KeepLog(ctx context.Context, m *harness.Member) (err error) {
	name := m.NodeName()
	logs, err := m.Logs(ctx)
	if errors.Is(err, harness.ErrNeverStarted) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("keep log: %w", err)
	}
	defer logs.Close() //nolint:errcheck // reading is all that was wanted
	file, err := Create(f.EtcdLog(name))
	if err != nil {
		return fmt.Errorf("keep log of %s: %w", name, err)
	}
	_, err = io.Copy(file, logs)
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("keep log of %s: %w", name, err)
	}
	return nil
}
