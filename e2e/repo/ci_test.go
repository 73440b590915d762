package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

// TestSuitesHideTheCIJob runs .ci/suites in a copy, with a script in place of go that prints its environment.
func TestSuitesHideTheCIJob(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS(".ci")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte("#!/bin/sh\nenv\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, ".ci/suites"), "vet")
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CI=true", "GITHUB_ACTIONS=true", "GITHUB_OUTPUT=o", "RUNNER_TEMP=t"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	env := readText(t, filepath.Join(dir, "build/reports/vet.log"))
	if !strings.Contains(env, "RAPID_SEED=") || regexp.MustCompile(`(?m)^(CI=|GITHUB_|RUNNER_)`).MatchString(env) {
		t.Errorf("got this environment, want the seed and no variables of the CI job:\n%s", env)
	}
}

// TestSmokeRunsAlongsideUnit runs .ci/suites in a copy, with a script in place of go in which each suite waits for the other.
func TestSmokeRunsAlongsideUnit(t *testing.T) {
	const fakeGo = `#!/bin/sh
case $* in
*--label-filter=smoke*) suite=smoke other=unit ;;
*-short*) suite=unit other=smoke ;;
*) echo m/a; exit ;;
esac
touch $suite.started
tries=600
until [ -e $other.started ]; do
  [ $((tries -= 1)) -gt 0 ] || exit 1
  sleep 0.1
done
echo "PASS  m/a"
[ $suite != "$FAILING" ]
`
	for failing, want := range map[string][]string{
		"":      {"PASS  smoke", "PASS  unit", "PASS  vet"},
		"smoke": {"FAIL  smoke", "PASS  unit", "PASS  vet"},
		"unit":  {"PASS  smoke", "FAIL  unit", "PASS  vet"},
	} {
		g := NewWithT(t)
		dir := t.TempDir()
		g.Expect(os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS(".ci"))).To(Succeed())
		g.Expect(os.WriteFile(filepath.Join(dir, "go"), []byte(fakeGo), 0o700)).To(Succeed())
		cmd := exec.CommandContext(t.Context(), filepath.Join(dir, ".ci/suites"), "unit", "smoke", "vet")
		cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "GOTESTSUM=gotestsum", "FAILING=" + failing}
		out, err := cmd.CombinedOutput()
		g.Expect(captures(`(?m)^([A-Z]+  \w+) \(`, string(out))).To(ConsistOf(want), "%s", out)
		g.Expect(err != nil).To(Equal(failing != ""), "%v: %s", err, out)
	}
}

// TestPartsAndShardsRunEverySuite runs .ci/all in a copy, with a script in place of .ci/suites that prints each suite with its share.
func TestPartsAndShardsRunEverySuite(t *testing.T) {
	g := NewWithT(t)
	dir := filepath.Join(t.TempDir(), ".ci")
	g.Expect(os.CopyFS(dir, os.DirFS(".ci"))).To(Succeed())
	for name, text := range map[string]string{
		"suites": "#!/bin/sh\nfor suite; do echo ran $suite:$E2E_SHARE; done\n",
		"parts":  "ci e2e 1 x\nall e2e 1 a b\nall e2e-full 2 c\nall kube 1 kube-images\nall last 1 d\n",
	} {
		g.Expect(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)).To(Succeed())
	}
	g.Expect(exec.Command(filepath.Join(dir, "list"), "all").Output()).To(BeEquivalentTo("e2e\ne2e-full-1\ne2e-full-2\nkube\nlast\n"))
	for env, want := range map[string]string{
		"":                       "a:1/1 b:1/1 c:1/1 d:1/1",
		"PART=e2e":               "a:1/1 b:1/1",
		"PART=e2e-full":          "c:1/1",
		"PART=e2e-full-2":        "c:2/2",
		"PART=kube":              "",
		"PART=kube KUBECONFIG=k": "kube-images:1/1",
		"SHARD=1/3":              "a:1/3 b:1/3 c:1/3",
		"SHARD=2/3":              "c:2/3",
		"SHARD=3/3":              "c:3/3 d:3/3",
		"PART=e2e-full-3":        "exit status 64",
		"PART=e2e SHARD=1/2":     "exit status 64",
	} {
		cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "all"))
		cmd.Env = append(strings.Fields(env), "PATH="+os.Getenv("PATH"))
		out, err := cmd.Output()
		got := captures(`(?m)^ran (.*)`, string(out))
		if err != nil {
			got = append(got, err.Error())
		}
		g.Expect(strings.Join(got, " ")).To(Equal(want), env)
	}
}

func TestSkippedTestsAreSelected(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), ".ci/skipped", "-")
	cmd.Stdin = strings.NewReader(`<testcase classname="m/a" name="TestPassed" time="0"></testcase>
<testcase classname="m/b" name="TestSlow" time="0">
<skipped message="slow"></skipped>
</testcase>
<testcase classname="m/c" name="TestParent/child" time="0">
<skipped message="needs root"></skipped>
</testcase>
`)
	NewWithT(t).Expect(cmd.Output()).To(BeEquivalentTo("-run=^(TestSlow|TestParent)$ m/b m/c\n"))
}

// After the short tests, CI runs only those that were skipped. It would never run what a test omits silently.
func TestShortModeOnlySkips(t *testing.T) {
	use := regexp.MustCompile(`testing\.Short\(\)(.*\n.*)`)
	for _, p := range list(t) {
		if slices.Contains([]string{"e2e", "scenarios"}, p.name()) {
			continue // CI selects their specs by label
		}
		paths, _ := filepath.Glob(filepath.Join(p.name(), "*.go")) // the pattern is valid
		for _, path := range paths {
			for _, found := range use.FindAllString(readText(t, path), -1) {
				if !strings.Contains(found, ".Skip") {
					t.Errorf("%s depends on -short without skipping. Call etcdtest.SkipIfShort in a test or subtest instead", path)
				}
			}
		}
	}
}
