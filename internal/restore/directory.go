package restore

import "github.com/etcd-drill/etcd-drill/internal/datadir"

// checkDataDir rejects a data directory that the user has confused with a directory inside it.
func (op *operation) checkDataDir() error {
	if op.Local.DataDir == "" || op.Local.Manifest != "" {
		return nil
	}
	return op.layout().CheckDataDir()
}

// openDataDir locks the data directory.
func (op *operation) openDataDir() (*datadir.Dir, error) { return datadir.Open(op.layout()) }
