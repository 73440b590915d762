package matchers_test

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
)

// In a Gomega test, write Expect(verdict).To(BeIntact()).
func ExampleBeIntact() {
	verdict := drill.Verdict{Outcome: drill.Intact} // normally from Drill.Verify
	fmt.Println(matchers.BeIntact().Match(verdict))
	// Output: true <nil>
}

func ExampleBeDamaged() {
	verdict := drill.Verdict{Outcome: drill.Damaged, Findings: []drill.Finding{{Kind: drill.Missing, Key: "/a"}}}
	fmt.Println(matchers.BeDamaged(matchers.WithFinding(drill.Missing, "/a")).Match(verdict))
	fmt.Println(matchers.BeDamaged(matchers.WithFinding(drill.Missing, "/b")).Match(verdict))
	// Output:
	// true <nil>
	// false <nil>
}
