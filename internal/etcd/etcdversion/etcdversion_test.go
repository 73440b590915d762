package etcdversion

import (
	"strings"
	"testing"
)

// Each row has the versions on both sides of a predicate's boundaries. "?" is an unknown version.
func TestBoundaries(t *testing.T) {
	for name, c := range map[string]struct {
		predicate func(string) bool
		yes, no   string
	}{
		"HasStorageVersion":   {HasStorageVersion, "3.6 3.6.0-rc.1 3.10.0", "3.5.37 ?"},
		"UsesV2Store":         {UsesV2Store, "3.4.0 3.5 3.5.37", "3.6.0-rc.1 3.6.0 ?"},
		"MayLackLastWrite":    {MayLackLastWrite, "3.5.0", "3.4.0 3.6.0 ?"},
		"ReopensDatabase":     {ReopensDatabase, "3.4.40 3.5.22 3.6.0 3.6.4 ?", "3.5.23 3.6.5 3.7.0"},
		"LosesMemberUpdates":  {LosesMemberUpdates, "3.5.1 3.5.19", "3.5.0 3.5.20 3.6.1 ?"},
		"RefusesAddWhileDown": {RefusesAddWhileDown, "3.4.40 3.5.29 3.6.10", "3.5.30 3.6.11 3.7.0 ? " + FirstTestedAddWhileDown},
		"CanDelayCompaction":  {CanDelayCompaction, "3.5.16 3.6.0 ?", "3.5.15"},
		"IsHardened":          {IsHardened, "3.7.4 3.8.0-alpha.0", "3.7.3 3.7.4-rc.0 ?"},
		"HasEtcdutl":          {HasEtcdutl, "3.5.0-alpha.0 3.7.0", "3.4.40 ?"},
		"LacksBump":           {LacksBump, "3.4.26 3.5.9", "3.4.27 3.5.10 3.6.0 3.5 ?"},
		"EtcdutlCanBump":      {EtcdutlCanBump, "3.5.10 ?", "3.4.27 3.5.9"},
		"IgnoresLoneBumpFlag": {IgnoresLoneBumpFlag, "3.4.27", "3.4.26 3.5.10 ?"},
	} {
		for want, versions := range map[bool]string{true: c.yes, false: c.no} {
			for version := range strings.FieldsSeq(versions) {
				if got := c.predicate(strings.TrimPrefix(version, "?")); got != want {
					t.Errorf("%s(%s) = %t, want %t", name, version, got, want)
				}
			}
		}
	}
}
