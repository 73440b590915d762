package consumer

import (
	"os"
	goruntime "runtime"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/linked"
)

const (
	manual     = "../../docs/faults.md"
	envRuntime = "ETCD_DRILL_RUNTIME"
)

// promises reports whether the manual's table of requirements says that a runtime has the fault, for this machine and user.
func promises(t *testing.T, runtime host.Choice, fault string) bool {
	t.Helper()
	isLinux := goruntime.GOOS == "linux"
	switch cell := requirement(t, runtime, fault); cell {
	case "Yes":
		return true
	case "No":
		return false
	case "Linux":
		return isLinux
	case "Linux, as root":
		return isLinux && os.Geteuid() == 0
	default:
		t.Fatalf("%s has the unknown requirement %q for %s", manual, cell, fault)
		return false
	}
}

// requirement returns the cell for a runtime and a fault from the manual's table of requirements.
func requirement(t *testing.T, runtime host.Choice, fault string) string {
	t.Helper()
	const (
		header = "| Faults | Containers | Local processes |\n|---|---|---|\n"
		others = "All others"
	)
	_, rest, found := strings.Cut(string(value(os.ReadFile(manual))), header)
	if !found {
		t.Fatalf("%s has no table with the header %q", manual, header)
	}
	table, _, _ := strings.Cut(rest, "\n\n")
	column := map[host.Choice]int{host.Docker: 1, host.Process: 2}[runtime]
	cells := map[string]string{}
	for line := range strings.Lines(table) {
		row := strings.Split(strings.Trim(line, "| \n"), " | ")
		for name := range strings.SplitSeq(strings.ReplaceAll(row[0], "`", ""), ", ") {
			if _, repeated := cells[name]; repeated || name != others && !slices.Contains(faults.Names(), name) {
				t.Fatalf("%s lists %q, which is unknown or repeated", manual, name)
			}
			cells[name] = row[column]
		}
	}
	if cell, listed := cells[fault]; listed {
		return cell
	}
	return cells[others]
}

// onEachRuntime runs a subtest in which drilltest uses containers, and one in which it uses local processes. The first is skipped if no
// container engine is available, or if ETCD_DRILL_RUNTIME selects a different runtime.
func onEachRuntime(t *testing.T, test func(t *testing.T, runtime host.Choice)) {
	for _, runtime := range []host.Choice{host.Docker, host.Process} {
		t.Run(string(runtime), func(t *testing.T) {
			choice := os.Getenv(envRuntime)
			if runtime == host.Docker {
				usual := value(host.Open(t.Context(), host.Config{Choice: host.Choice(choice), Linked: linked.Etcd(), CacheDir: t.TempDir()}))
				defer usual.Close()
				if usual.Name() != string(host.Docker) {
					t.Skip("needs a container engine")
				}
			}
			// t.Setenv would forbid parallel subtests.
			os.Setenv(envRuntime, string(runtime))
			t.Cleanup(func() { os.Setenv(envRuntime, choice) })
			test(t, runtime)
		})
	}
}

// skipUnlessPromised skips the test if the manual says that the runtime lacks the fault. TestFaults checks that case.
func skipUnlessPromised(t *testing.T, runtime host.Choice, fault string) {
	t.Helper()
	if !promises(t, runtime, fault) {
		t.Skipf("the requirement for %s is %q", fault, requirement(t, runtime, fault))
	}
}
