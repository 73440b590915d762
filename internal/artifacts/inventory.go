package artifacts

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// inventory lists what a run stored as evidence. Without it, a field or file that was lost could not be told from one that the run had no
// reason to write. It does not detect modified values, which are judged like any other evidence.
type inventory struct {
	// Values holds the result of valuesIn for each field of evidence.json, and for interrupted.json.
	Values map[string]int `json:"values"`
	// Files lists the other evidence files, relative to the run directory.
	Files []string `json:"files"`
}

// inventoryField is the name of the inventory in evidence.json.
const inventoryField = "inventory"

// withInventory returns the evidence as it is stored in the current format.
func (f Folder) withInventory(ev verify.Evidence) (storedEvidence, error) {
	ev.Format = verify.Format
	stored := storedEvidence{Evidence: ev, Inventory: &inventory{Files: f.evidenceFiles(ev)}}
	text, err := json.Marshal(stored)
	if err == nil {
		stored.Inventory.Values, err = f.countValues(text, ev.Interrupted)
	}
	if err != nil {
		return stored, fmt.Errorf("write evidence: %w", err)
	}
	return stored, nil
}

// evidenceFiles returns the existing files that belong to the evidence, other than evidence.json. Incomplete evidence has none.
func (f Folder) evidenceFiles(ev verify.Evidence) []string {
	files := []string{}
	if ev.Incomplete {
		return files
	}
	names := []string{BackupName, BaseName}
	for _, m := range ev.Restored {
		names = append(names, m.Name)
	}
	paths := []string{f.Ledger(), f.Source(), f.Interrupted()}
	for _, other := range f.workloads(ev) {
		if _, base := other.DataFiles(BaseName); other != f {
			paths = append(paths, other.Ledger(), stored(base), stored(other.LeasesOf(BaseName)))
		}
	}
	for _, name := range names {
		history, keyspace := f.DataFiles(name)
		paths = append(paths, stored(history), stored(keyspace), stored(f.LeasesOf(name)), f.State(name))
	}
	for _, path := range paths {
		if relative, err := filepath.Rel(string(f), path); err == nil && exists(path) {
			files = append(files, filepath.ToSlash(relative))
		}
	}
	return files
}

// countValues returns inventory.Values for the given content of evidence.json. Of the inventory itself, only the files are counted.
func (f Folder) countValues(text []byte, interrupted bool) (map[string]int, error) {
	var fields map[string]any
	if err := json.Unmarshal(text, &fields); err != nil {
		return nil, err
	}
	if listed, ok := fields[inventoryField].(map[string]any); ok {
		fields[inventoryField] = listed["files"]
	}
	if interrupted && exists(f.Interrupted()) {
		var interruptions any
		if err := ReadJSON(f.Interrupted(), &interruptions); err != nil {
			return nil, err
		}
		fields[filepath.Base(f.Interrupted())] = interruptions
	}
	counts := map[string]int{}
	for name, value := range fields {
		counts[name] = valuesIn(value)
	}
	return counts, nil
}

// valuesIn measures a decoded JSON value. Each value in it counts 2, and a null counts 1, so that both removing a value and replacing it
// with null lower the result.
func valuesIn(value any) int {
	count := 2
	switch value := value.(type) {
	case nil:
		return 1
	case []any:
		for _, item := range value {
			count += valuesIn(item)
		}
	case map[string]any:
		for _, item := range value {
			count += valuesIn(item)
		}
	}
	return count
}

// findLost compares the stored evidence with its inventory and sets ev.Lost. If a file is missing, it marks the evidence as incomplete.
func (f Folder) findLost(ev *storedEvidence) error {
	if ev.Inventory == nil {
		ev.Lost = []string{inventoryField}
		return nil
	}
	text, err := os.ReadFile(f.Evidence())
	if err != nil {
		return err
	}
	found, err := f.countValues(text, ev.Interrupted)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(ev.Inventory.Values)) {
		if found[name] < ev.Inventory.Values[name] {
			ev.Lost = append(ev.Lost, name)
		}
	}
	for name := range found {
		if ev.Inventory.Values[name] == 0 && !slices.Contains(ev.Lost, inventoryField) {
			ev.Lost = append(ev.Lost, inventoryField)
		}
	}
	for _, name := range ev.Inventory.Files {
		if !exists(filepath.Join(string(f), filepath.FromSlash(name))) {
			ev.Incomplete = true
			if !slices.Contains(ev.Lost, name) {
				ev.Lost = append(ev.Lost, name)
			}
		}
	}
	return nil
}
