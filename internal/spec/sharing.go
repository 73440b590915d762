package spec

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/sys/capacity"
)

// NeedsQuietMachine reports whether the result of a drill depends on time, so that other clusters on the machine could change it.
func NeedsQuietMachine(s Spec, goals report.Goals) bool {
	parsed, _ := ParseScenario(s) // Check reports the error
	isTimed := func(step scenario.Step) bool { return step.Expects.IsRequirement() }
	limitsWriteRate := goals.MaxLost != nil && *goals.MaxLost > 0
	hasTimeTarget := goals.RTO != nil || goals.RPO != nil || limitsWriteRate
	return hasTimeTarget || slices.ContainsFunc(parsed.Steps, isTimed)
}

// FitTogether reports whether the memory and the disk space in dir suffice for all the drills at once. It does not subtract what those
// that are running already use, which leaves a margin for steps that write more than the workload.
func FitTogether(dir string, specs []Spec) bool {
	room, err := MeasureRoom(dir, Spec{})
	var disk, memory uint64
	for _, s := range specs {
		disk += s.requiredDiskBytes()
		memory += s.requiredMemoryBytes()
	}
	return err == nil && disk <= room.DiskFreeBytes && memory <= capacity.WithinContainerLimit(room.MemoryFreeBytes)
}
