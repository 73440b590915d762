package drill

import (
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/admin"
)

// login returns the login of the drill's clients. If the drill enables authentication, they log in as root with a client certificate,
// which works without a quorum.
func (d *Drill) login() harness.Login {
	if d.spec.Auth && d.opts.Login == (harness.Login{}) {
		return harness.Login{User: admin.RootName}
	}
	return d.opts.Login
}

// Root returns the login of the user root with a random password, which is stored nowhere; zero unless the spec enables authentication.
func (d *Drill) Root() harness.Login { return d.root }
