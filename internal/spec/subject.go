package spec

import (
	"runtime/debug"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/version"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

// TestsEtcd reports whether etcd itself is under test in the requested run, rather than only the user's backup, code or application. Only
// then may a result suspect the etcd build.
//
// That is the case if the user has chosen a build, a flag or a profile, as the built-in suite, an upgrade and a hunt do, or has asked for a
// crash point or a history. It is also the case if the user's module embeds a different etcd than this release was tested with,
// such as a fork.
func TestsEtcd(s Spec) bool {
	isChosen := s.Etcd != "" || s.RestoreEtcd != "" || s.EtcdFlags != "" || s.Profile != ""
	stressesEtcd := s.Interrupt.IsOperation() || s.History != ""
	if isChosen || stressesEtcd || version.Version != etcdversion.Tested {
		return true
	}
	info, ok := debug.ReadBuildInfo()
	return ok && replacesEtcd(info)
}

// replacesEtcd reports whether a replace directive or a workspace supplies the code of etcd, Raft or bbolt. A fork usually keeps the
// version number.
func replacesEtcd(info *debug.BuildInfo) bool {
	return slices.ContainsFunc(append([]*debug.Module{&info.Main}, info.Deps...), func(m *debug.Module) bool {
		isReplaced := m.Replace != nil && (m.Replace.Path != m.Path || m.Replace.Version != m.Version)
		return strings.HasPrefix(m.Path, "go.etcd.io/") && (isReplaced || m.Version == "(devel)")
	})
}
