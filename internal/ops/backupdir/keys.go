package backupdir

// withKeyCounts returns the unverified snapshots whose keys are known or can be counted.
func (d *Dir) withKeyCounts(list records) (counted records) {
	for _, r := range list {
		if r.Unleased == nil {
			keys, err := d.CountKeys(r.path)
			if err != nil {
				continue
			}
			r.Unleased = &keys
			_ = d.write(d.recordPath(r), r) // the next job counts again otherwise
		}
		counted = append(counted, r)
	}
	return counted
}
