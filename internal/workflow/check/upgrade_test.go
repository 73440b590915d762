package check

import (
	"fmt"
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
		got := strings.Join(checkData(recovery.Source{ClusterVersion: c.written}, nil, c.tested, c.isChosen).warnings, "\n")
		if (got != "") != c.warns || strings.Contains(got, "v2") != c.namesV2 {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCheckNamesUnsupportedUpgrades(t *testing.T) {
	for _, c := range []struct {
		written, running, tested, want string
		fails                          bool
	}{
		{"3.5.0", "", "3.7.5", "skips a minor version", true},
		{"3.5.0", "", "3.6.18", "only if every member runs 3.5.32 or later", false},
		{"3.5.0", "3.5.37 3.5.21", "3.6.18", "from 3.5.21 to 3.6", true},
		{"3.6.0", "3.6.10", "3.7.5", "3.6.11 or later", true},
		{"3.6.0", "3.6.11", "3.7.5", "", false},
	} {
		result := checkData(recovery.Source{ClusterVersion: c.written}, strings.Fields(c.running), c.tested, true)
		got := fmt.Sprint(result)
		if !strings.Contains(got, c.want) || strings.Contains(got, "support") != (c.want != "") || len(result.findings) > 0 != c.fails {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
