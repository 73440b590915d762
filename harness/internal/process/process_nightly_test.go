//go:build integration && nightly

package process_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/internal/runtimetest"
)

func TestOtherVersions(t *testing.T) {
	for _, version := range []string{"3.5", "3.6"} {
		t.Run(version, func(t *testing.T) { runtimetest.RunVersion(t, open(t), version) })
	}
}
