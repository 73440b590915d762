package scenario

import "testing"

func TestAnEtcdFlagMustHaveAValueOfItsType(t *testing.T) {
	for setting, part := range map[string]string{
		"election-timeout=2s":                      "Use election-timeout=2000",
		"--heartbeat-interval=100ms":               "Use heartbeat-interval=100",
		"election-timeout=true":                    "milliseconds",
		"snapshot-count=5m":                        "whole number",
		"snapshot-count=99999999999999999999":      "whole number",
		"backend-batch-limit=9999999999999999999":  "whole number",
		"pre-vote=2":                               "true or false",
		"watch-progress-notify-interval=5":         "with a unit",
		"watch-progress-notify-interval=5s name=x": "with a unit",
	} {
		text := file("compact", "etcd-flag:\n- snapshot-count=1\n- "+setting)
		_, err := Parse(text)
		expectMistake(t, text, err, 5, part)
	}
	valid := "etcd-flag: [pre-vote=1, watch-progress-notify-interval=0, watch-progress-notify-interval=1m30s]\nsteps:\n  - compact\n"
	if got, err := Parse(valid); err != nil || got.String() != valid {
		t.Errorf("got %q, %v", got, err)
	}
}
