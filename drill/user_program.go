package drill

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
)

// credentials are what programs of the user get to reach the members.
func (d *Drill) credentials() userscript.Credentials {
	return userscript.Credentials{Security: d.security, Root: d.root, Dir: filepath.Join(d.run.WorkDir(), "certificates")}
}

// userProgram returns a program of the user that gets this handover. typed is how the user named it. The caller sets its log.
func (d *Drill) userProgram(ctx context.Context, typed string, command []string, h Handover) (userscript.Program, error) {
	site, ok := d.site.(harness.Workplace)
	if !ok {
		return userscript.Program{}, userscript.ErrNotLocal
	}
	programs, err := site.Programs(ctx, d.spec.Etcd)
	if err != nil {
		return userscript.Program{}, err
	}
	env, err := h.Write(d.run.WorkDir(), programs)
	if err != nil {
		return userscript.Program{}, err
	}
	seats := make([]harness.Seat, 0, len(h.Members))
	for _, m := range h.Members {
		seats = append(seats, harness.Seat{Name: m.Name, PeerURL: m.PeerURL})
	}
	own := d.credentials()
	certificates, err := own.Write(d.places(), seats)
	if err != nil {
		return userscript.Program{}, err
	}
	dir, err := spec.WorkingDir(typed, d.run.WorkDir())
	if err != nil {
		return userscript.Program{}, err
	}
	d.atClose(func() { _ = os.RemoveAll(own.Dir) }) // keys are not kept with the data
	return userscript.Program{
		Site: site, Command: command, Env: append(env, certificates...), Dir: dir, Secrets: own.Secrets(),
	}, nil
}

// atClose has the function called when the drill is closed.
func (d *Drill) atClose(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lingering = append(d.lingering, do)
}

// userAccess returns how the drill reaches members that a program of the user has started.
func (d *Drill) userAccess() (access harness.Access, err error) {
	access = harness.Access{Direct: true, Login: d.login()}
	if d.security != nil {
		access.TLS, err = d.security.Client(cmp.Or(access.Login.User, "etcd-drill"))
	}
	return access, err
}
