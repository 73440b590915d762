//go:build integration && nightly

package drilltest_test

import (
	"testing"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestSpecWarningsOfStart(t *testing.T) {
	g := NewWithT(t)
	spec := singleMemberSpec()
	spec.Quiet = 1
	output := gbytes.NewBuffer()
	t.Run("without the workload", func(t *testing.T) { drilltest.Start(outputRecorder{TB: t, output: output}, spec) })
	g.Expect(string(output.Contents())).To(And(ContainSubstring("Spec.Quiet"), ContainSubstring("Spec.Keys")))
	g.Expect(output.Clear()).To(Succeed())
	t.Run("with the workload", func(t *testing.T) { drilltest.Start(outputRecorder{TB: t, output: output}, spec).StartWorkload() })
	g.Expect(string(output.Contents())).To(And(ContainSubstring("Warning: Spec.Quiet"), Not(ContainSubstring("Spec.Keys"))))
}

func TestAHealThatStartsNoMemberHasAWarning(t *testing.T) {
	output := gbytes.NewBuffer()
	etcd := drilltest.Start(outputRecorder{TB: t, output: output}, singleMemberSpec())
	etcd.Do("wipe: all")
	etcd.Do("heal: all")
	NewWithT(t).Expect(output).To(gbytes.Say(`warning: step 2 \(heal: all\): this step starts no member`))
}

func TestAMisspelledFlagIsNamed(t *testing.T) {
	spec := singleMemberSpec()
	spec.EtcdFlags = "snapshot-cont=5"
	lines := failureOf(func() { drilltest.Start(&fatalRecorder{TB: t}, spec) })
	NewWithT(t).Expect(lines).To(ContainElements(ContainSubstring("not defined: -snapshot-cont"), HavePrefix("Next: Correct the flag")))
}
