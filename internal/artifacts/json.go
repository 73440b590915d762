package artifacts

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// WriteJSON writes a value as indented JSON, replacing the file if it exists.
func WriteJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", filepath.Base(path), err)
	}
	return os.WriteFile(path, append(text, '\n'), 0o600)
}

// ReadJSON decodes a JSON file into value.
func ReadJSON(path string, value any) error {
	text, err := bounded.ReadFile(path, bounded.Record)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, value); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}
