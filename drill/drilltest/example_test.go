package drilltest_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func ExampleRun() {
	// In a test file, declare this as func TestRecovery(t *testing.T).
	_ = func(t *testing.T) {
		spec := drill.DefaultSpec()
		spec.Keys = 1000
		result := drilltest.Run(t, spec)
		t.Logf("recovered in %s and lost %d writes", result.RTO.Total, result.Verdict.Loss.Writes)
	}
}
