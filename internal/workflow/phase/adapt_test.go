package phase

import (
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// etcd 3.5.1 to 3.5.19 does not store the names of members that joined as learners.
func TestOriginalSizeCountsUnnamedMembers(t *testing.T) {
	source := recovery.Source{Members: []ledger.MemberSeat{{ID: 1, Name: "a"}, {ID: 2, Learner: true}, {ID: 3, Learner: true}}}
	d := New(spec.Spec{UserBackup: &spec.UserBackup{OriginalSize: true}}, Options{})
	d.AdaptToBackup(source, "")
	if d.Spec().Members != 3 {
		t.Errorf("got %d members, want 3", d.Spec().Members)
	}
}

func TestWorkflowsCannotAssignAFieldOfTheDrill(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Drill]()) {
		if field.IsExported() {
			t.Errorf("Drill.%s is exported. Add a getter to getters.go, or a method to adapt.go", field.Name)
		}
	}
}
