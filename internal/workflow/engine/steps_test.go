package engine

import (
	"maps"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/scenario"
)

func TestEngineRunsEveryElementaryStep(t *testing.T) {
	all := new(engine).actions(t.Context(), scenario.Step{}, nil)
	for _, c := range []clients{workloadClients{}, new(scriptClients)} {
		maps.Copy(all, c.actions(t.Context(), scenario.Step{}, nil))
	}
	got := slices.Sorted(maps.Keys(all))
	if want := slices.Sorted(slices.Values(scenario.ElementaryVerbs())); !slices.Equal(got, want) {
		t.Errorf("engine.actions has the verbs\n%v\nbut the table of steps has\n%v", got, want)
	}
}
