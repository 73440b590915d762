package main

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

func TestMistypedValuesGetASuggestion(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"rehearse --fault kil":                         "kill",
		"rehearse --fault KILL":                        "kill",
		"rehearse --fault slow":                        "slow-disk or slow-network",
		"rehearse --fault partition,ful-disk":          "full-disk",
		"rehearse --fault meteor":                      "",
		"rehearse --lose qourum":                       "quorum",
		"rehearse --recovery snapshto":                 "snapshot",
		"rehearse --during compation":                  "compaction",
		"rehearse --history alarms,user":               "users",
		"rehearse --load hevy":                         "heavy",
		"rehearse --interrupt jion":                    "join",
		"rehearse --survivors kiled":                   "kill",
		"rehearse --runtime prcess":                    "process",
		"rehearse --keep al":                           "all",
		"rehearse --disaster second --runbook /bin/sh": "second-restore",
		"gameday --fault randm":                        "random",
		"version -w jsno":                              "json",
		"runbook a.db --for kubadm":                    "kubeadm",
		"check " + realSnapshot(t) + " --read on":      "one",
	} {
		output := usageErrorOf(t, nil, strings.Fields(line)...)
		if _, got, _ := strings.Cut(output, "Did you mean "); strings.TrimSuffix(got, "?\n") != want {
			t.Errorf("%s: got %q, want the suggestion %q", line, output, want)
		}
	}
}

func TestOverriddenFlagsAreReported(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"rehearse --fault partition --fault full-disk": "only one value can apply. To combine the values, use `--fault=partition,full-disk`",
		"rehearse --members 3 --members=5 --members 5": "3 times, so only --members=5 is used",
		"rehearse --tls --tls=false":                   "--tls=false is used",
		"rehearse --tls=false --tls":                   "--tls=true is used",
		"version -w json --write-out simple":           "--write-out=simple is used",
		"gameday --fault kill --fault stop":            "Specify it once, and run the command again for the other value",
		"diagnose --user a:secret --user b:secret":     "the last value is used",
		"rehearse --fault kill --fault kill":           "",
		"rehearse --rto 60s --rto 1m":                  "",
		"rehearse --rto 60s --rto soon":                "",
		"rehearse --etcd-flag a=1 --etcd-flag b=2":     "",
		"runbook a.db --member a=x --member b=y":       "",
		"bench --members 1 --members 3":                "",
		"observe URL --rto 1m -- test --rto 2m":        "",
		"etcdctl get a -w json -w simple":              "",
	} {
		warnings, err := overriddenFlags(new(process), scanCommandLine(newRoot(new(process)), strings.Fields(line)))
		got := strings.Join(warnings, "\n")
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want a message that ends with %q", line, got, want)
		}
	}
}

func TestOverriddenFlagDoesNotChangeTheResult(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	want, _ := runInProcess(t, nil, exitPassed, "version", "-w", "json")
	stdout, stderr := runInProcess(t, nil, exitPassed, "version", "-w", "simple", "-w", "json")
	g.Expect(stdout).To(Equal(want))
	g.Expect(stderr).To(ContainSubstring("only --write-out=json is used"))
}
