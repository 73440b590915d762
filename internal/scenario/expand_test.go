package scenario

import (
	"slices"
	"strings"
	"testing"
)

func TestCandidatesForTheNewestMember(t *testing.T) {
	const force = "recover: force-new-cluster"
	for _, c := range []struct {
		name  string
		steps []string
		want  []string
	}{
		{"a survivor has followed the leader", []string{"kill: m1", "kill: m2", force}, []string{"m3"}},
		{"the survivor was left behind", []string{"partition: m1", "kill: [m2, m3]", force}, []string{"m1", "m2", "m3"}},
		{"no member responds", []string{"kill: m1", "pause: [m2, m3]", force}, []string{"m1", "m2", "m3"}},
		{"a member has lost its data", []string{"wipe: m1", "kill: all", force}, []string{"m2", "m3"}},
		{"databases", []string{"kill: [m1, m3]", "copy-db: a"}, []string{"m1", "m3"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			parsed, err := Parse("steps:\n- " + strings.Join(c.steps, "\n- "))
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			choose := Chooser{Newest: func(candidates []string) (string, error) {
				got = candidates
				return candidates[0], nil
			}}
			state := NewState(3, nil)
			for _, step := range parsed.Steps {
				elementary, err := state.Expand(step, choose)
				if err != nil {
					t.Fatal(err)
				}
				state.Apply(elementary[0])
				state.Settle()
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got the candidates %v, want %v", got, c.want)
			}
		})
	}
}
