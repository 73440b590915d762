package diagnose

import "testing"

func TestSplitAdvisesAPlanOnlyWithAJournal(t *testing.T) {
	// Each member waits in a cluster of its own, and m1 is in cluster 8.
	separately := func(revisionOfM3 int64, journal Data) func(*Facts) {
		return func(f *Facts) {
			f.waiting(1, 8, 11)
			f.waiting(2, 9, 11)
			f.waiting(3, 10, revisionOfM3)
			f.Host.Data = Data{Locked: true, HasDB: true, HasWAL: true, Member: 1, Cluster: 8, Restored: journal.Restored, Repeat: journal.Repeat}
		}
	}
	plan := []string{"b.db", "--plan", "P"}
	const byHand = "--initial-cluster-token|set -- /data|etcd-drill restore etcd-recovered"
	expectDiagnoses(t, map[string]outage{
		"tokens differ":          {separately(11, Data{}), Split, byHand, "--plan|--undo|host of"},
		"an outdated journal":    {separately(11, Data{Restored: 5, Repeat: plan}), Split, byHand, "--plan|--undo|host of"},
		"a newer backup on m3":   {separately(12, Data{}), Split, "host of m3|BACKUP", "--plan|--undo|host of m2|replay"},
		"a plan, and a newer m3": {separately(12, Data{Restored: 8, Repeat: plan}), Split, "restore b.db --plan P|--undo", "replay|BACKUP"},
		"the plan of the old cluster": {func(f *Facts) {
			f.run(false, nil, 1)
			f.waiting(2, 9, 1e9)
			f.Host.Data.Restored = 7
			f.Host.Data.Repeat = plan
		}, Split, "host of m2|BACKUP", "--plan|--undo"},
	})
}
