package spec

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestASmallBumpOfKubernetesIsNamed(t *testing.T) {
	for _, done := range []bool{false, true} {
		if got := KubernetesAdvice(100, done, 0); len(got) != 1 || !strings.Contains(got[0], "if more than 100 revisions") {
			t.Errorf("restored %t: %q", done, got)
		}
		if got := KubernetesAdvice(recovery.UsualBump, done, 11); len(got) != 0 {
			t.Errorf("restored %t with the usual bump: %q", done, got)
		}
	}
}

// TestABumpExceedsAnEarlierOne is about a running cluster that was itself restored with a bump.
func TestABumpExceedsAnEarlierOne(t *testing.T) {
	if got := KubernetesAdvice(0, false, recovery.UsualBump+11); len(got) != 1 || !strings.Contains(got[0], "--bump-revision 2000000000") {
		t.Errorf("%q", got)
	}
}
