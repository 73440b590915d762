package scenario

import (
	"errors"
	"strings"
	"testing"
)

// file returns a scenario whose nth step is on line n+1, followed by the other keys.
func file(steps, others string) string {
	return "steps:\n- " + strings.ReplaceAll(steps, "; ", "\n- ") + "\n" + others
}

func expectMistake(t *testing.T, text string, err error, line int, part string) {
	t.Helper()
	got, ok := errors.AsType[*Error](err)
	if !ok || got.Line != line || !strings.Contains(got.Text, part) {
		t.Errorf("%q: got %v, want a mistake on line %d with %q", text[:min(len(text), 200)], err, line, part)
	}
}

// mistake is a file, and the line and a part of its error.
type mistake struct {
	text string
	line int
	part string
}

func expectMistakes(t *testing.T, mistakes []mistake) {
	t.Helper()
	for _, c := range mistakes {
		_, err := Parse(c.text)
		expectMistake(t, c.text, err, c.line, c.part)
	}
}

func TestMistakesInAFileGetTheirLineAndASuggestion(t *testing.T) {
	expectMistakes(t, []mistake{
		{"", 0, "empty"},
		{"# nothing\n---\n", 0, "empty"},
		{"- kill: m1\n", 1, "the key steps"},
		{"name: a\n", 0, "steps is missing"},
		{"steps: []\n", 1, "at least one step"},
		{"steps:\n- app: chek\n", 2, "Did you mean check?"},
		{"steps:\n- app: stop\n", 2, "once in every run"},
		{"steps:\n- app: rm -rf\n", 2, "one word"},
		{"steps:\n\t- kill: m1\n", 2, "indent with spaces"},
		{"name: a\nsteps:\u00a0[compact]\nmembers: 3", 2, "no-break space"},
		{"```yaml\n" + file("compact", "```"), 1, "Markdown"},
		{file("compact", "---\nsteps: [compact]"), 3, "second YAML document"},
		{file("compact", "member: 3"), 3, "Did you mean members?"},
		{file("compact", "steps: [compact]"), 3, "twice"},
		{file("compact", "members: 12"), 3, "from 1 to 9"},
		{file("compact", "runtime: process"), 3, "unknown key"},
		{file("compact", "etcd: ./bin"), 3, "unknown key"},
		{file("compact", "etcd-flag: data-dir=/var/lib/etcd"), 3, "cannot set"},
		{file("compact", "etcd-flag: [snapshot-count=1 data-dir=x]"), 3, "whole number"},
		{file("compact", "etcd-flag: {snapshot-count: 1}"), 3, "list of NAME=VALUE"},
		{file("kill: m1", "heal: m1"), 3, "with a dash"},
		{file("compact", `name: "a\e[31m"`), 3, "printable"},
		{file("compact", "zones: {all: [m1]}"), 3, "name of a zone"},
		{file("compact", "zones: {east: [node1]}"), 3, "m1, m2"},
	})
}

func TestMistakesInAStepGetTheirLineAndASuggestion(t *testing.T) {
	expectMistakes(t, []mistake{
		{file("compact; kil: m1", ""), 3, "Did you mean kill?"},
		{file("Kill: m1", ""), 2, "Did you mean kill?"},
		{file("kill m1", ""), 2, `Did you mean "kill: m1"?`},
		{file("unpause: m1", ""), 2, "Did you mean heal?"},
		{file("force-new-cluster", ""), 2, "recover: force-new-cluster"},
		{file("kill", ""), 2, "needs a target"},
		{file("kill: leadr", ""), 2, "Did you mean leader?"},
		{file("kill: M1", ""), 2, "Did you mean m1?"},
		{file("kill: est", "zones: {east: m1}"), 2, "Did you mean east?"},
		{file("kill: [m1, all]", ""), 2, "part of a list"},
		{file("kill: 0", ""), 2, "from 1 to 9"},
		{file("kill: m1\n  wipe: m2", ""), 3, "same step"},
		{file("compact: m1", ""), 2, "no value"},
		{file("writes: many", ""), 2, "whole number"},
		{file("request: user-ad", ""), 2, "Did you mean user-add?"},
		{file("etcdutl: snapshot restore", ""), 2, "unknown etcdutl command"},
		{file("kill: {during: save}", ""), 2, "kill needs the option members"},
		{file("kill: {members: m1, during: alarm-nospace}", ""), 2, "a step of its own"},
		{file("request: revoke-permission", ""), 2, "Did you mean role-revoke-permission?"},
		{file("during: save", ""), 2, "option of a fault"},
		{file("writes: resume", ""), 2, "A number also resumes"},
		{file("wait: 5", ""), 2, "with a unit"},
		{file("expect: noquorum", ""), 2, "Did you mean no-quorum?"},
		{file("expect: nowrites", ""), 2, "Did you mean no-writes?"},
		{file("expect: leader", ""), 2, "{leader: m1}"},
		{file("expect: {elections: 0}", ""), 2, "use same-leader"},
		{file("expect: {leader: follower}", ""), 2, "members or zones"},
		{file("kill: majorty", ""), 2, "Did you mean majority?"},
		{file("kill: [m1, majority]", ""), 2, "part of a list"},
		{file("unkill: m1", ""), 2, "Choose one of"},
		{file("compare: now", ""), 2, "later"},
		{file("kill: {members: m1, delay: 1s}", ""), 2, "no option delay"},
		{file("slow-disk: {members: m1, delay: 300}", ""), 2, "with a unit"},
		{file("slow-disk: {members: m1, delay: -1s}", ""), 2, "between 1ms and 1m"},
		{file("lossy-network: {members: m1, loss: 0.05}", ""), 2, "a percentage"},
		{file("lossy-network: {members: m1, loss: 100%}", ""), 2, "Use partition"},
		{file("add: spare", ""), 2, "m1 to m99"},
		{file("backup: ../x", ""), 2, "name of a backup"},
		{file("backup: {from: m1}", ""), 2, "needs the option name"},
		{file("restore: {name: a, bumb: 5}", ""), 2, "Did you mean bump?"},
		{file("restore: {name: a, bump:5}", ""), 2, "space after the colon"},
		{file("recover: snapshot", ""), 2, "the step restore"},
		{file("recover: {method: restart, bump: 5}", ""), 2, "does not have the option bump"},
		{file(strings.Repeat("compact; ", MaxSteps)+"compact", ""), MaxSteps + 2, "at most 200 steps"},
		{file("compact", "#"+strings.Repeat("x", MaxBytes)), 0, "larger than 64 KiB"},
	})
}

func TestSpellingsOfTheSameScenario(t *testing.T) {
	const want = "name: \"a: b\"\nmembers: 5\nsteps:\n  - kill: [m1, m2]\n  - compact\n  - backup: a\n  - compact\n"
	plain := "name: 'a: b'\nmembers: 5\n" + file("kill: [m1, m2]; compact; backup: a; compact", "")
	for _, text := range []string{
		plain,
		"\ufeff" + strings.ReplaceAll(plain, "\n", "\r\n"),
		"---\n" + plain + "---\n",
		`{"name": "a: b", "members": "5", "steps": [{"kill": "m1, m2"}, {"compact": null}, {"backup": {"name": "a"}}, "compact"]}`,
		file("kill:\n  - m1\n  - m2; &tidy compact; backup:\n    name: a; *tidy", "members: 5\nname: >\n  a:\n  b\n"),
	} {
		if got, err := Parse(text); err != nil || got.String() != want {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
}

func TestImpossibleStepsAreRejected(t *testing.T) {
	for steps, part := range map[string]string{
		"kill: m4":                                              "not a member",
		"kill: majority; restart: all":                          "no quorum",
		"kill: m1; restart: m1":                                 "Use heal",
		"pause: m1; restart: m1":                                "Heal it first",
		"cut: [m1, m2]; restart: m1":                            "cut link",
		"kill: 2; compare":                                      "no quorum",
		"fill-quota; writes: 1":                                 "while an alarm is active",
		"request: alarm-corrupt; compact":                       "while an alarm is active",
		"kill: 4":                                               "more members",
		"kill: 2; request: key-put":                             "no quorum",
		"request: alarm-nospace; writes: 1":                     "while an alarm is active",
		"request: alarm-corrupt; request: lease-grant":          "while an alarm is active",
		"request: learner-add; replace: m1":                     "has a learner",
		"partition: m1; request: learner-update":                "reach each other",
		"kill: m1; request: key-compact; writes: 1; copy-db: a": "or no history",
		"fill-quota; recover: force-new-cluster":                "full database",
		"request: auth-disable; writes: 1; backup: a":           "disabled authentication",
		"etcdutl: defrag":                                       "Stop or kill one first",
		"kill: m1; kill: {members: m2, during: save}":           "without other faults",
		"pause: {members: m2, during: user-add}":                "ends its process",
		"kill: m1; kill: m1":                                    "m1 is down",
		"kill: all; kill: leader":                               "no leader",
		"kill: 2; writes: 1":                                    "no quorum",
		"partition: quorum; compact":                            "no quorum",
		"kill: leader; pause: follower; expect: quorum":         "no quorum",
		"kill: m1; expect: no-quorum":                           "leave the cluster its quorum",
		"cut: [m1, m2]; expect: no-quorum":                      "leave the cluster its quorum",
		"pause: m1; stop: m1":                                   "does not respond",
		"wipe: m1; heal: m1":                                    "replaced or restored",
		"damage: m1; heal: m1":                                  "replaced or restored",
		"heal: m1":                                              "no fault",
		"cut: [m1, m2]; heal: m1":                               "both of its members",
		"cut: m1":                                               "two members",
		"partition: [m1, m2, m3]":                               "other side",
		"lossy-network: m1; partition: m2":                      "together with a partition",
		"lag: quorum":                                           "keep accepting writes",
		"restore: a":                                            "no backup",
		"backup: nightly; restore: nighty":                      "Did you mean nightly?",
		"backup: a; backup: a":                                  "already a backup",
		"backup: a; restore: {name: a, members: leader}":        "members of a restored cluster",
		"backup: a; restore: a; recover: replay":                "since the last restore",
		"backup: a; wipe: all; recover: replay":                 "no member has a WAL",
		"copy-db: {name: a, from: m1}":                          "still running",
		"wipe: m1; copy-db: {name: a, from: m1}":                "lost its data",
		"kill: all; heal: m1; backup: a":                        "serves no clients",
		"wipe: all; recover: force-new-cluster":                 "lost its data",
		"recover: replace":                                      "no member is down",
		"kill: m1; add: m4":                                     "majority of the larger cluster",
		"add: m1":                                               "already a member",
		"partition: m1; add: m4":                                "reach each other",
		"kill: m1; remove: m2":                                  "refuses to remove",
		"remove: m1; kill: m1":                                  "not a member",
		"partition: m1; move-leader: m1":                        "cannot reach a majority",
		"move-leader: m2; kill: leader; heal: m2; heal: m2":     "no fault",
	} {
		s, err := Parse(file(steps, ""))
		if err != nil {
			t.Fatalf("%s: %v", steps, err)
		}
		expectMistake(t, steps, s.Check(3), len(s.Steps)+1, part)
	}
}

func TestStepsThatCanWorkAreAccepted(t *testing.T) {
	for _, steps := range []string{
		"kill: leader; heal: m3", // if m3 was the leader
		"kill: m1; kill: all; wipe: m1; heal: all; recover: replace",
		"pause: m1; kill: m1; heal: m1; replace: all",
		"partition: m3; kill: m1; expect: no-quorum; heal: m1; writes: 1; replace: m3",
		"request: alarm-disarm; writes: 1; request: learner-add; backup: a; restore: a; replace: m1",
		"kill: {members: all, during: lease-revoke}; writes: pause; etcdutl: defrag",
		"backup: a; fill-quota; backup: b; restore: a; writes: 1; restore: b; writes: 1",
		"request: alarm-corrupt; kill: all; recover: force-new-cluster; writes: 1",
		"slow-disk: all; expect: no-quorum",
		"request: alarm-nospace; compact; request: key-compact; defragment: all; request: alarm-disarm; writes: 1",
		"slow-network: m3; restart: all; move-leader: [m1, m2]",
		"kill: all; compare: later; heal: all; restart: m1; compare",
		"backup: a; restore: {name: a, members: 5}; backup: b; restore: a; restore: b; kill: m5",
		"damage-log: all; copy-db: a; recover: seed",
	} {
		s, err := Parse(file(steps, ""))
		if err == nil {
			err = s.Check(3)
		}
		if err != nil {
			t.Errorf("%s: %v", steps, err)
		}
	}
}

func TestAZoneMustListMembersThatExist(t *testing.T) {
	s, err := Parse(file("add: m4; kill: west", "zones: {west: [m4, m5]}"))
	if err != nil {
		t.Fatal(err)
	}
	expectMistake(t, "3 members", s.Check(3), 4, "lists m5")
}

func TestMajorityMeansQuorumUnlessItIsAZone(t *testing.T) {
	for zones, want := range map[string]string{"": "kill: quorum", "zones: {majority: [m1, m2]}": "kill: majority"} {
		if s, err := Parse(file("kill: majority", zones)); err != nil || s.Steps[0].String() != want {
			t.Errorf("%q: got %v, %v; want %s", zones, s.Steps, err, want)
		}
	}
}

func TestASingleStepMayKeepItsDash(t *testing.T) {
	if step, err := ParseStep("- kill: m1"); err != nil || step.String() != "kill: m1" {
		t.Errorf("got %q, %v", step, err)
	}
}

func TestEtcdFlagThatAFileCannotSetBecomesAComment(t *testing.T) {
	s := Scenario{Settings: []Setting{{Flag: "etcd-flag", Value: "auto-compaction-retention=7h"}}, Steps: []Step{{Verb: Compact}}}
	if _, err := Parse(s.String()); err != nil || !strings.Contains(s.String(), "--etcd-flag auto-compaction-retention=7h") {
		t.Errorf("got %v for:\n%s", err, s)
	}
}
