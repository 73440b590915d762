package check

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckOnANewerVersionSaysWhatItTested(t *testing.T) {
	for _, c := range []struct {
		written, tested          string
		isChosen, warns, namesV2 bool
	}{
		{written: "3.5.0", tested: "3.6.18", isChosen: true, warns: true, namesV2: true},
		{written: "3.4.0", tested: "3.5.37", isChosen: true, warns: true},
		{written: "3.6.0", tested: "3.7.0-rc.0", isChosen: true, warns: true},
		{written: "3.5.0", tested: "3.5.37", isChosen: true},
		{written: "3.5.0", tested: "3.7.5"},
	} {
		got := strings.Join(upgradeWarnings(recovery.Source{ClusterVersion: c.written}, nil, c.tested, c.isChosen), "\n")
		if (got != "") != c.warns || strings.Contains(got, "v2") != c.namesV2 {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCheckNamesUnsupportedUpgrades(t *testing.T) {
	for _, c := range []struct{ written, running, tested, want string }{
		{"3.5.0", "", "3.7.5", "skips a minor version"},
		{"3.5.0", "", "3.6.18", "only if every member runs 3.5.32 or later"},
		{"3.5.0", "3.5.37 3.5.21", "3.6.18", "from 3.5.21 to 3.6"},
		{"3.6.0", "3.6.10", "3.7.5", "3.6.11 or later"},
		{"3.6.0", "3.6.11", "3.7.5", ""},
	} {
		got := strings.Join(upgradeWarnings(recovery.Source{ClusterVersion: c.written}, strings.Fields(c.running), c.tested, true), "\n")
		if !strings.Contains(got, c.want) || strings.Contains(got, "support") != (c.want != "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestSettingsShareTheirFile(t *testing.T) {
	others := map[string]string{"a": "ETCD_A in /x", "b": "ETCD_B in /x", "c": "ETCD_C in /y"}
	if got, want := describeOthers([]string{"a", "b", "c"}, others), "ETCD_A, ETCD_B in /x or ETCD_C in /y"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
