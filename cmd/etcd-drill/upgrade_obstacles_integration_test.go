//go:build integration

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// brokenDataDir returns the data directory of a cluster that etcd 3.6 cannot take over, and a snapshot of that cluster.
func brokenDataDir(t *testing.T, name string) (dir, snapshot string) {
	t.Helper()
	dir = etcdtest.Fixture(t, "../../../internal/etcdfile/memberfiles/testdata/upgrade-"+name, false, nil)
	snapshot = filepath.Join(t.TempDir(), "snapshot.db")
	NewWithT(t).Expect(os.Rename(filepath.Join(dir, "snapshot.db"), snapshot)).To(Succeed())
	return dir, snapshot
}

func TestCheckNamesWhatBreaksAnUpgrade(t *testing.T) {
	t.Parallel()
	expectObstacle(t, "v2-data", "v2 API users or roles and v2 API keys")
}

// expectObstacle checks that the named brokenDataDir fails a check with a newer etcd, for the wanted reason.
func expectObstacle(t *testing.T, name, want string) {
	t.Helper()
	dir, _ := brokenDataDir(t, name)
	output := requireExit(t, userCommand(t, "check", dir, "--runtime", "process", "--etcd", "3.7", "--members", "1"), exitFailed)
	NewWithT(t).Expect(output).To(And(ContainSubstring(want), ContainSubstring("not an upgrade in place")))
	NewWithT(t).Expect(strings.Contains(output, "3.6.3")).To(Equal(name == "v2-data"), output)
}

func TestDiagnoseNamesV2Data(t *testing.T) {
	t.Parallel()
	dir, _ := brokenDataDir(t, "v2-data")
	NewWithT(t).Expect(requireExit(t, userCommand(t, "diagnose", "--data-dir", dir), exitNoVerdict)).To(ContainSubstring("v2 API keys"))
}

func TestRestoreAsksForTheRealMembers(t *testing.T) {
	t.Parallel()
	dir, snapshot := brokenDataDir(t, "leftovers-moved")
	args := []string{"restore", snapshot, "--data-dir", dir, "--dry-run"}
	members := regexp.MustCompile(`--member \S+:\d+`).FindAllString(requireExit(t, userCommand(t, args...), exitNoVerdict), -1)
	NewWithT(t).Expect(members).To(HaveLen(3))
	requireExit(t, userCommand(t, append(args, strings.Fields(strings.Join(members, " "))...)...), exitPassed)
}
