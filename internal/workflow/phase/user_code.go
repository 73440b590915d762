package phase

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// Credentials returns the credentials with which the user's scripts reach the members.
func (d *Drill) Credentials() userscript.Credentials {
	return userscript.Credentials{
		Security: d.security,
		Root:     d.root,
		Dir:      cmp.Or(d.certificateDir, filepath.Join(d.run.WorkDir(), "certificates")),
	}
}

// Masker returns the masker for all text from the user's scripts and functions, and from the programs that they start.
func (d *Drill) Masker() *secret.Masker {
	known := []string{d.root.Password, d.limited.Password}
	if d.security != nil {
		known = append(known, d.Credentials().Secrets()...)
	}
	return d.masker.Learn(os.Environ(), nil, known...)
}

// openSecurity creates the run's certificate authority. Scripts split etcd's flags at whitespace, so their certificates get a temporary
// directory if the run's path has any.
func (d *Drill) openSecurity() (err error) {
	if d.security, err = harness.NewSecurity(d.run.ID()); err != nil || d.spec.Runbook == "" {
		return err
	}
	if !strings.ContainsFunc(d.run.WorkDir(), unicode.IsSpace) {
		return nil
	}
	if d.certificateDir, err = os.MkdirTemp("", "etcd-drill-certificates-"); err == nil {
		d.OnClose(func() { _ = filetree.RemoveAll(d.certificateDir) })
	}
	return err
}

// ClientVariables returns the environment variables with a client's credentials. It writes the TLS files once, because a client may be
// reading them.
func (d *Drill) ClientVariables() (_ []string, err error) {
	if d.clientEnv == nil {
		credentials := d.Credentials()
		d.OnClose(func() { _ = filetree.RemoveAll(credentials.Dir) }) // private keys are removed even if the data is kept
		d.clientEnv, err = credentials.Write(d.Places(), nil)
	}
	return slices.Clone(d.clientEnv), err
}

// ExternalAccess returns the client settings for members that a user's script has started.
func (d *Drill) ExternalAccess() (access harness.Access, err error) {
	access = harness.Access{Direct: true, Login: d.login()}
	if d.security != nil {
		access.TLS, err = d.security.Client(cmp.Or(access.Login.User, "etcd-drill"))
	}
	return access, err
}

// CheckOwnCodeRuntime returns an error wrapping ErrUsage if the runtime cannot use the user's backup and restore code.
func CheckOwnCodeRuntime(runtime harness.Runtime) error {
	if err := ownrecovery.CheckRuntime(runtime.Name()); err != nil {
		return spec.Usage(err)
	}
	return nil
}

// OwnCodeTimeout returns the time limit for one call of the user's code: 2 minutes plus the time for a database of the given size at
// minSaveRate. It does not depend on the run's remaining time, because a call that exceeds it fails. If the run's timeout stops a call
// first, there is no verdict.
func OwnCodeTimeout(databaseBytes int64) time.Duration {
	return 2*time.Minute + time.Duration(databaseBytes/minSaveRate)*time.Second
}

// StandIns returns the guard for a script. endpoints are the members' client URLs, unless the script gets them in DRILL_ENDPOINTS.
func (d *Drill) StandIns(role hostguard.Role, endpoints ...string) userscript.StandIns {
	return userscript.StandIns{Guard: d.hostGuard, Role: role, WorkDir: d.run.WorkDir(), Endpoints: endpoints}
}

// ScriptHost returns the host on which runbooks, backup commands and restore commands run. Close stops their processes.
func (d *Drill) ScriptHost() *userscript.Host {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.scriptHost == nil {
		d.scriptHost = &userscript.Host{RunID: d.run.ID()}
	}
	return d.scriptHost
}

// noteDroppedVariables adds a note for each script that mentions a variable which it does not inherit.
func (d *Drill) noteDroppedVariables() {
	for _, note := range []string{
		userscript.DroppedNote("--runbook", d.runbookArgv),
		userscript.DroppedNote("--backup-command", d.backupArgv),
		userscript.DroppedNote("--restore-command", d.restoreArgv),
	} {
		if note != "" {
			d.Note(note)
		}
	}
}
