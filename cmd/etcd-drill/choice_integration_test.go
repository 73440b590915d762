//go:build integration

package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/backups/intake"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// answer is what a command says about a directory.
type answer struct {
	isAccepted bool
	file       string // the backup that it uses or recommends
}

func TestCommandsChooseTheRightBackup(t *testing.T) {
	t.Parallel()
	first, last := etcdtest.SeedsOr(t, "23-27")
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			g := NewWithT(t)
			peer := httptest.NewServer(http.NotFoundHandler())
			peer.Close() // the cluster is down
			l, dir := drawLife(seed), t.TempDir()
			l.writeBackups(t, dir, peer.URL)
			t.Log(strings.Join(l.story, "\n"))
			newest := l.backups[len(l.backups)-1]

			got := askInspect(t, dir)
			g.Expect(askToRestore(t, "runbook", dir)).To(Equal(got), "runbook")
			g.Expect(askToRestore(t, "restore", dir, "--dry-run", "--name", "a", "--data-dir", "data", "--manifest-dir", "none", "--unit", "none")).
				To(Equal(got), "restore")
			g.Expect(got.isAccepted).To(Equal(newest.isSound()), "whether %s is accepted", newest.name)
			g.Expect(got.file).To(BeElementOf(l.rightAdvice()))
			l.expectCheck(t, dir)
		})
	}
}

// lastSound returns the last backup that is intact and has all data, and the later ones.
func (l *life) lastSound() (sound modelBackup, later []modelBackup) {
	i := len(l.backups) - 1
	for !l.backups[i].isSound() {
		i--
	}
	return l.backups[i], l.backups[i+1:]
}

// losses reports whether a backup between the last sound one and the newest has lost data, and whether an intact one shows the newest
// one's loss.
func (l *life) losses() (hasEarlierLoss, isOldLoss bool) {
	_, later := l.lastSound()
	for _, b := range later[:max(len(later)-1, 0)] {
		hasEarlierLoss = hasEarlierLoss || b.store.hasLostData
		isOldLoss = b.store.hasLostData && (isOldLoss || !b.isCorrupt)
	}
	return hasEarlierLoss, isOldLoss
}

// rightAdvice returns the files that a command may recommend. "" stands for none.
func (l *life) rightAdvice() []string {
	sound, _ := l.lastSound()
	newest := l.backups[len(l.backups)-1]
	hasEarlierLoss, isOldLoss := l.losses()
	isOfUnknownCluster := l.hasIDs && newest.member != sound.member
	switch {
	case isOldLoss && !newest.isCorrupt: // the cluster has been used since, so the user must decide
		return []string{""}
	case hasEarlierLoss || isOfUnknownCluster:
		return []string{"", sound.name}
	}
	return []string{sound.name}
}

// expectCheck takes the steps with which the check command chooses and judges a backup before it starts etcd.
func (l *life) expectCheck(t *testing.T, dir string) {
	t.Helper()
	g := NewWithT(t)
	newest := l.backups[len(l.backups)-1]
	worker := selfWorker()
	worker.Scratch = t.TempDir()
	received, err := intake.Receive(t.Context(), intake.Offer{Path: dir, Dir: t.TempDir(), Worker: worker})
	if newest.isCorrupt && err != nil {
		return
	}
	g.Expect(received.Inside, err).To(Equal(newest.name))
	source, err := received.Check(t.Context(), worker)
	if newest.isCorrupt {
		g.Expect(err).To(HaveOccurred())
		return
	}
	g.Expect(received.CorruptSeries(), err).To(BeEmpty())
	concerns := received.Concerns(time.Now(), false)
	others := slices.DeleteFunc(slices.Clone(concerns), func(c report.Concern) bool { return c.Kind == report.SeriesStopped })
	g.Expect(len(concerns) > len(others)).To(Equal(l.isDead), "whether the job has stopped: %v", concerns)
	sound, _ := l.lastSound()
	isSameHistory := slices.Contains(newest.store.lineage, sound.store.lineage[len(sound.store.lineage)-1])
	switch hasEarlierLoss, isOldLoss := l.losses(); {
	case newest.store.wasEmptied:
		g.Expect(others).To(HaveLen(1), "however long ago the cluster was emptied")
	case newest.isSound() || isOldLoss && isSameHistory:
		g.Expect(others).To(BeEmpty())
	case !hasEarlierLoss:
		g.Expect(others).To(HaveLen(1))
	}
	for _, b := range l.backups {
		if slices.Contains(newest.store.lineage, b.store.lineage[len(b.store.lineage)-1]) {
			g.Expect(source.Warnings).NotTo(ContainElement(MatchRegexp(`abandoned .*%s.*, so `, b.name)))
		}
	}
}

func askInspect(t *testing.T, dir string) answer {
	t.Helper()
	cmd := userCommand(t, "inspect", dir, "-w", "json")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	var found inspectJSON
	NewWithT(t).Expect(json.Unmarshal(out, &found)).To(Succeed(), "%v", err)
	return answer{isAccepted: err == nil, file: strings.TrimPrefix(found.Restore, dir+"/")}
}

func askToRestore(t *testing.T, command, dir string, flags ...string) answer {
	t.Helper()
	cmd := program(t, append([]string{command, dir}, flags...)...)
	cmd.Env = append(cmd.Env, "ETCD_DRILL_STATE_DIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	pattern := regexp.QuoteMeta(dir) + `/etcd-\S+?\.db`
	if err != nil {
		t.Logf("%s: %s", command, out)
		pattern = "etcd-drill " + command + " " + pattern
	}
	got := answer{isAccepted: err == nil}
	if path := regexp.MustCompile(pattern).Find(out); path != nil {
		got.file = filepath.Base(string(path))
	}
	return got
}
