package artifacts

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/etcd-drill/etcd-drill/harness"
)

// SaveLogs saves the logs of all members of the clusters to the run directory.
func (f Folder) SaveLogs(ctx context.Context, clusters []*harness.Cluster) error {
	var errs []error
	saved := map[string]bool{} // after a membership change, a member belongs to several Cluster values
	for _, cluster := range clusters {
		for _, m := range cluster.Members() {
			if !saved[m.NodeName()] {
				errs = append(errs, f.SaveLog(ctx, m))
			}
			saved[m.NodeName()] = true
		}
	}
	return errors.Join(errs...)
}

// SaveLog saves a member's log to the run directory. It does nothing if the member was never started.
func (f Folder) SaveLog(ctx context.Context, m *harness.Member) error {
	return saveLog(ctx, m, f.EtcdLog(m.NodeName()))
}

// SaveWrongDataLog is like SaveLog for a member that was started on the wrong data. The file has a different name, because its panics are
// not failures of the run.
func (f Folder) SaveWrongDataLog(ctx context.Context, m *harness.Member) error {
	return saveLog(ctx, m, f.memberFile(m.NodeName(), "wrong-data.log"))
}

func saveLog(ctx context.Context, m *harness.Member, path string) error {
	name := m.NodeName()
	logs, err := m.Logs(ctx)
	if errors.Is(err, harness.ErrNeverStarted) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("save log: %w", err)
	}
	defer logs.Close() //nolint:errcheck // read-only
	file, err := Create(path)
	if err != nil {
		return fmt.Errorf("save log of %s: %w", name, err)
	}
	_, err = io.Copy(file, logs)
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("save log of %s: %w", name, err)
	}
	return nil
}
