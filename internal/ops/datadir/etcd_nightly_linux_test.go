//go:build integration && nightly

package datadir

import (
	"testing"
)

func TestOtherVersionsOfEtcd(t *testing.T) {
	for _, version := range []string{"3.5", "3.6"} {
		t.Run(version, func(t *testing.T) {
			t.Setenv("ETCD_DRILL_ETCD", version)
			t.Run("every step", TestEtcdServesCompleteDataOrRefusesAfterEveryStep)
			t.Run("running", TestRunningEtcdIsDetected)
			t.Run("waiting", TestEtcdThatWaitsForTheDatabaseExits)
			t.Run("WAL guard", TestWALGuardAloneStopsEtcd)
		})
	}
}
