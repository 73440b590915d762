package spec

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
)

// Disaster is one row of the list of disasters, which rehearsals and scenarios share.
type Disaster struct {
	Name string // of --disaster
	Text string // says what happens
	// Members is the size of the cluster, 3 if 0. Fault, Lose, During and RestoreMembers are those of a Spec.
	Members        int
	Fault          string
	Lose           faults.Target
	During         Moment
	RestoreMembers int
	Variation      Variation
}

// Variation is what makes the recovery harder than the fault alone. Most of them need a backup command.
type Variation string

// The variations.
const (
	NoVariation   Variation = ""
	CutBackup     Variation = "cut"     // two backups are whole, and a third could not be written to its end
	DamagedBackup Variation = "damaged" // a later backup has other bytes than were written
	RestoredTwice Variation = "again"   // the restored cluster loses all keys and its members, and is restored once more
	OldReturns    Variation = "returns" // a member that died starts again before the restore
)

// needsBackups tells whether the variation changes the backups of the user's program.
func (v Variation) needsBackups() bool { return v == CutBackup || v == DamagedBackup }

// Disasters returns the list.
func Disasters() []Disaster {
	return []Disaster{
		{Name: "quorum-killed", Text: "2 of 3 members are killed", Fault: "kill", Lose: faults.Quorum},
		{Name: "all-killed", Text: "all members are killed", Fault: "kill", Lose: faults.All},
		{Name: "all-stopped", Text: "all members are stopped in order", Fault: "stop", Lose: faults.All},
		{Name: "rolling-kill", Text: "members are killed one after the other", Fault: "roll", Lose: faults.Quorum},
		{Name: "quorum-wiped", Text: "2 of 3 machines are lost with their data", Fault: "wipe", Lose: faults.Quorum},
		{Name: "all-wiped", Text: "all machines are lost with their data", Fault: "wipe", Lose: faults.All},
		{Name: "power-lost", Text: "all machines lose power", Fault: "lose-power", Lose: faults.All},
		{Name: "quorum-frozen", Text: "2 of 3 members hang, and can wake up", Fault: "pause", Lose: faults.Quorum},
		{Name: "defragmenting", Text: "members are killed during a defragmentation", Fault: "kill", Lose: faults.All, During: Defragmentation},
		{Name: "one-member", Text: "the only member is lost with its data", Members: 1, Fault: "wipe", Lose: faults.All},
		{Name: "five-members", Text: "3 of 5 members are killed", Members: 5, Fault: "kill", Lose: faults.Quorum},
		{Name: "other-size", Text: "a cluster of 3 is restored with 5 members", Fault: "kill", Lose: faults.Quorum, RestoreMembers: 5},
		{Name: "old-returns", Text: "a dead member starts again before the restore", Fault: "kill", Lose: faults.All, Variation: OldReturns},
		{
			Name: "second-restore", Text: "the restored cluster loses all keys and is restored again",
			Fault: "kill", Lose: faults.Quorum, Variation: RestoredTwice,
		},
		{
			Name: "cut-backup", Text: "the third backup breaks off half-way, those before it are whole",
			Fault: "kill", Lose: faults.Quorum, Variation: CutBackup,
		},
		{
			Name: "damaged-backup", Text: "the newest backup is damaged, the one before it is whole",
			Fault: "kill", Lose: faults.Quorum, Variation: DamagedBackup,
		},
	}
}

// FindDisaster returns the disaster of this name.
func FindDisaster(name string) (Disaster, error) {
	var names []string
	for _, d := range Disasters() {
		if d.Name == name {
			return d, nil
		}
		names = append(names, d.Name)
	}
	return Disaster{}, fmt.Errorf("%w: unknown disaster %q: choose one of %s", ErrUsage, name, strings.Join(names, ", "))
}

// In returns the spec with this disaster in place of its own.
func (d Disaster) In(s Spec) Spec {
	s.Disaster, s.Members = d.Name, cmp.Or(d.Members, 3)
	s.Fault, s.Lose, s.During, s.RestoreMembers = d.Fault, d.Lose, d.During, d.RestoreMembers
	return s
}

// Variation returns that of the disaster; NoVariation if the spec names none.
func (s Spec) Variation() Variation {
	d, _ := FindDisaster(s.Disaster) // an unknown one is empty
	return d.Variation
}

// Skip returns why the disaster is not possible with the programs of the user; empty if it is.
func (d Disaster) Skip(s Spec) string {
	if d.Variation.needsBackups() && s.BackupCommand == "" {
		return "needs --backup-command"
	}
	return ""
}
