package explore

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

// inSteps is a sequence's value of a setting for which it has steps instead.
const inSteps = "(steps)"

const (
	// clusterCandidates is the number of valid clusters to choose from. It is low, so that most clusters have the usual three members.
	clusterCandidates = 2
	// One in so many sequences has a large history, lacks etcd's checks of membership changes, has ordinary disks, and is aged.
	largeInterval     = 5
	lenientInterval   = 4
	plainDiskInterval = 3
	agedInterval      = 2 * plainDiskInterval // aging takes too long on faulty disks

	agedValueSize = "4096"
)

// agedSettings returns the values that an aged cluster has instead of drawn ones. etcd purges a WAL file only after a snapshot.
func agedSettings() map[string]string {
	return map[string]string{"value-size": agedValueSize, "workers": "8", "load": "", "snapshot-count": "100"}
}

// isNextAged reports whether the next sequence starts with rotated and purged WAL files. None does if the user has fixed a needed setting.
func (e *Explorer) isNextAged() bool {
	for name := range agedSettings() {
		if !slices.ContainsFunc(e.dimensions, func(d Dimension) bool { return d.Name == name }) {
			return false
		}
	}
	return e.sequences%agedInterval == plainDiskInterval-1
}

// searchClusters returns valid settings for a sequence. It prefers those that are neither slow nor redundant.
func (e *Explorer) searchClusters() (found []Rehearsal) {
	const attempts = 100
	for attempt := 0; attempt < attempts && len(found) < clusterCandidates; attempt++ {
		r, err := e.drawCluster()
		isRedundant := r.Spec.Auth && r.Spec.TLS // --auth implies --tls
		isFlawed := isSlow(r.Spec) || misusesProfile(r.Spec) || isRedundant
		if err == nil && (!isFlawed || attempt >= attempts/2) {
			found = append(found, r)
		}
	}
	return found
}

func (e *Explorer) drawCluster() (r Rehearsal, err error) {
	isAged := e.isNextAged()
	for _, d := range e.dimensions {
		value := inSteps
		if d.inSequences != nil {
			value = d.inSequences[e.random.IntN(len(d.inSequences))]
			if needed, found := agedSettings()[d.Name]; found && isAged {
				value = needed
			}
			r.Args = append(r.Args, d.args(value)...)
		}
		r.values = append(r.values, value)
	}
	if maxWALs := (Dimension{Name: "max-wals", Etcd: true}); isAged && !e.cfg.IsFixed(maxWALs) {
		r.Args = append(r.Args, maxWALs.args("1")...)
	}
	// With this check, etcd changes its membership only after the members have been connected for 5 seconds.
	strict := Dimension{Name: "strict-reconfig-check", Etcd: true}
	if (e.sequences+1)%lenientInterval == 0 && !e.cfg.IsFixed(strict) {
		r.Args = append(r.Args, strict.args("false")...)
	}
	r.Spec, err = e.cfg.ParseCluster(r.Args)
	return r, err
}

// withSteps draws the steps for a cluster.
func (e *Explorer) withSteps(r Rehearsal) Rehearsal {
	s := sequence{
		decks:          e.decks,
		random:         e.random,
		machine:        e.cfg.Machine,
		spec:           r.Spec,
		hasFaultyDisks: e.sequences%plainDiskInterval != plainDiskInterval-1,
		isSizeFixed:    e.cfg.IsFixed(Dimension{Name: "members"}),
		isAged:         e.isNextAged(),
	}
	e.sequences++
	r.Steps = s.steps(e.sequences%largeInterval == 0 && r.Spec.Workers > 1 && !s.isAged)
	return r
}

// hasStep reports whether the draw is a sequence with a step that has the keyword.
func (r Rehearsal) hasStep(keyword string) bool {
	return slices.ContainsFunc(r.Steps, func(step scenario.Step) bool { return step.Keyword() == keyword })
}

// stepCoverage counts the sequences that have each kind of step other than a fault, and each request.
func (e *Explorer) stepCoverage(rehearsals []Rehearsal) []report.SettingCoverage {
	count := func(name string, values []string, valueOf func(scenario.Step) string) report.SettingCoverage {
		coverage := report.SettingCoverage{Name: name}
		for _, value := range values {
			counted := report.ValueCount{Value: value}
			for _, r := range rehearsals {
				if slices.ContainsFunc(r.Steps, func(step scenario.Step) bool { return valueOf(step) == value }) {
					counted.Rehearsals++
				}
			}
			coverage.Values = append(coverage.Values, counted)
		}
		return coverage
	}
	var keywords []string
	for _, verb := range scenario.DrawnVerbs() {
		if !slices.Contains([]scenario.Verb{scenario.Inject, scenario.Partition, scenario.Request}, verb) { // these have rows of their own
			keywords = append(keywords, string(verb))
		}
	}
	return []report.SettingCoverage{
		count("step", keywords, scenario.Step.Keyword),
		count("request", scenario.Requests(), scenario.Step.Sends),
	}
}
