package spec

import (
	"go.etcd.io/etcd/api/v3/version"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// TestsEtcd reports whether etcd itself is under test in the requested run, rather than only the user's backup, code or application. Only
// then may a result suspect the etcd build.
//
// That is the case if the user has chosen a build, a flag or a profile, as the built-in suite, an upgrade and a hunt do, or has asked for a
// crash point or a history. It is also the case if the user's module embeds a different etcd than this release was tested with.
func TestsEtcd(s Spec) bool {
	isChosen := s.Etcd != "" || s.RestoreEtcd != "" || s.EtcdFlags != "" || s.Profile != ""
	return isChosen || s.Interrupt.IsOperation() || s.History != "" || version.Version != etcdversion.Tested
}
