package verify

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestRisksApplyOnlyToIncidentsThatDoNotEndARun(t *testing.T) {
	findings := []verdict.Finding{{Kind: verdict.LeaseEarly, Outcome: verdict.Damaged}}
	clients := &evidence.Observations{LostLeases: []evidence.LostLease{{ID: 1, TTL: time.Minute, Age: time.Second, SeenAt: time.Unix(9, 0)}}}
	for name, c := range map[string]struct {
		incident evidence.Incident
		format   int
		want     verdict.Outcome
	}{
		"a client's observation": {evidence.Incident{Kind: evidence.IncidentClients, Clients: clients}, 12, verdict.Intact},
		"a backup's defect":      {evidence.Incident{Kind: evidence.IncidentDefects, Findings: findings}, 12, verdict.Intact},
		"a stored run":           {evidence.Incident{Kind: evidence.IncidentDefects, Findings: findings}, 11, verdict.Damaged},
		"the end of a run":       {evidence.Incident{Kind: evidence.IncidentOwnCode, Findings: findings}, 12, verdict.Damaged},
	} {
		ev := evidence.Evidence{Format: c.format, Incidents: []evidence.Incident{c.incident}, Known: evidence.Risks{{Kind: verdict.LeaseEarly}}}
		v := withIncidents(verdict.Verdict{Outcome: verdict.Intact}, ev)
		if v.Outcome != c.want || (len(v.Known) == 1) != (c.want == verdict.Intact) {
			t.Errorf("%s: got %+v, want %s", name, v, c.want)
		}
	}
}

func TestEveryEntryThatAcceptsAFindingIsListed(t *testing.T) {
	risks := evidence.Risks{{Entry: 1, Kind: verdict.StaleID, Text: "m1", Reason: "r"}, {Entry: 2, Kind: verdict.StaleID, Reason: "r"}}
	var findings []verdict.Finding
	for _, text := range []string{"m1", "m2", "m3"} {
		findings = append(findings, verdict.Finding{Kind: verdict.StaleID, Outcome: verdict.Damaged, Text: text})
	}
	if v, others := acceptRisks(verdict.Verdict{}, risks, findings); len(v.Known) != 2 || v.Known[1].Entry != 2 || others != nil {
		t.Errorf("got %+v and the others %+v, want one finding for each entry", v.Known, others)
	}
}
