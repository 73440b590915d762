package spec

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestKubernetesAdviceWarnsAboutSmallBump(t *testing.T) {
	for _, done := range []bool{false, true} {
		if got := KubernetesAdvice(100, done, 0, ""); len(got) != 1 || !strings.Contains(got[0], "if more than 100 revisions") {
			t.Errorf("done = %t: got %q, want one warning about 100 revisions", done, got)
		}
		if got := KubernetesAdvice(recovery.UsualBump, done, 11, ""); len(got) != 0 {
			t.Errorf("done = %t: got %q, want no advice for the usual bump", done, got)
		}
	}
}

// The running cluster may itself have been restored with a bump.
func TestKubernetesAdviceExceedsEarlierBump(t *testing.T) {
	got := KubernetesAdvice(0, false, recovery.UsualBump+11, "3.5.10")
	if len(got) != 1 || !strings.Contains(got[0], "--bump-revision 2000000000") {
		t.Errorf("got %q, want a bump of 2000000000", got)
	}
}

func TestKubernetesAdviceFitsTheEtcdVersion(t *testing.T) {
	if got := KubernetesAdvice(0, false, 0, "3.4.23"); len(got) != 1 || strings.Contains(got[0], "--bump-revision") {
		t.Errorf("got %q, want advice without a flag that etcd 3.4.23 lacks", got)
	}
}
