//go:build integration && nightly

package workflow_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestFlagsAndStepsAgreeOnTheOtherMethods(t *testing.T) {
	t.Parallel()
	compareFlagsAndSteps(t, func(method string) bool { return !isOnlyRunAsStepsHere(method) }, withDefaults)
}

func TestFlagsAndStepsAgreeWhenEtcdIsUnderTest(t *testing.T) {
	t.Parallel()
	compareFlagsAndSteps(t, func(string) bool { return true }, func(s *spec.Spec) {
		s.Auth = true
		s.EtcdFlags = "max-wals=5"
	})
}
