package diagnose

import (
	"encoding/json"
	"os/exec"
	"testing"
)

func TestScriptRunsOnlyWhileItApplies(t *testing.T) {
	stopped := newFacts()
	stopped.run(true, nil, 2, 3)
	script := Decide(*stopped).Steps[0].Script
	for name, c := range map[string]struct {
		change func(f *Facts)
		want   string
	}{
		"nothing has changed":    {func(*Facts) {}, "started\n"},
		"the data is gone":       {wiped, "This step no longer applies. Run diagnose again.\n"},
		"the member has started": {func(f *Facts) { f.run(true, nil, 1) }, "The cluster is healthy. Nothing was changed.\n"},
	} {
		f := newFacts()
		f.run(true, nil, 2, 3)
		c.change(f)
		result, err := json.MarshalIndent(Decide(*f), "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		const commands = `uname() { echo host1; }; etcd-drill() { echo "$0"; }; start-etcd() { echo started; }; `
		if out, err := exec.CommandContext(t.Context(), "bash", "-c", commands+script, string(result)).CombinedOutput(); string(out) != c.want {
			t.Errorf("%s: got %q and error %v, want %q", name, out, err, c.want)
		}
	}
}
