package process

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
)

// filesName is the directory that holds NodeSpec.Files. It is next to the data directory, so that its relative path is the same for every
// node.
const filesName = "files"

func (d *disk) files() string { return filepath.Join(d.Dir(), filesName) }

// writeFiles writes a node's files to the disk, replacing those of the previous node.
func (d *disk) writeFiles(files map[string][]byte) error {
	if err := d.removeFiles(); err != nil || len(files) == 0 {
		return err
	}
	if err := os.Mkdir(d.files(), 0o700); err != nil {
		return fmt.Errorf("write node files: %w", err)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(d.files(), name), content, 0o600); err != nil {
			return fmt.Errorf("write node files: %w", err)
		}
	}
	return nil
}

func (d *disk) removeFiles() error {
	if err := filetree.RemoveAll(d.files()); err != nil {
		return fmt.Errorf("remove node files: %w", err)
	}
	return nil
}
