package drill

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Recovered is how a check of your own reaches the recovered cluster.
type Recovered struct {
	Endpoints []string    // client URLs, one for each member
	TLS       *tls.Config // nil without TLS
	Login     harness.Login
	// Environment has the same for etcdctl: ETCDCTL_ENDPOINTS, and ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY with TLS.
	Environment []string
}

// OwnCheckError is a failed check of your own with more than its text.
type OwnCheckError struct {
	Err    error
	Output []string // the last lines of a program, for the report
	// Undecided is set if the check could not run, so that it proves nothing.
	Undecided bool
}

// Error implements error.
func (e *OwnCheckError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *OwnCheckError) Unwrap() error { return e.Err }

// verifyWithin is the default of Options.VerifyWithin.
const verifyWithin = 5 * time.Minute

// checkByUser has the user check the recovered cluster; nil if that was not asked for.
func (d *Drill) checkByUser(ctx context.Context, r rehearsal) *report.OwnCheck {
	if d.opts.Verify == nil {
		return nil
	}
	if r.verdict.Outcome != verify.Intact {
		return &report.OwnCheck{Undecided: "it did not run, because the data is not intact"}
	}
	within := cmp.Or(d.opts.VerifyWithin, verifyWithin)
	ctx, cancel := context.WithTimeoutCause(ctx, within, fmt.Errorf("it took longer than %s", within))
	defer cancel()
	cluster, err := d.recovered(ctx, r.recovery.Restored.Cluster)
	if err == nil {
		_ = d.events.Emit(EventOwnCheck, "") // a full disk ends the drill elsewhere
		err = d.opts.Verify(ctx, cluster)
	} else {
		err = &OwnCheckError{Err: err, Undecided: true}
	}
	if err == nil {
		return &report.OwnCheck{Passed: true}
	}
	more := &OwnCheckError{Err: err}
	if !errors.As(err, &more) && ctx.Err() != nil {
		more = &OwnCheckError{Err: context.Cause(ctx), Undecided: true}
	}
	if more.Undecided {
		return &report.OwnCheck{Undecided: more.Error(), Output: more.Output}
	}
	return &report.OwnCheck{Failure: more.Error(), Output: more.Output}
}

func (d *Drill) recovered(ctx context.Context, cluster *harness.Cluster) (r Recovered, err error) {
	for _, m := range cluster.Members() {
		endpoint, err := m.Endpoint(ctx)
		if err != nil {
			return r, err
		}
		r.Endpoints = append(r.Endpoints, endpoint.Client)
	}
	access, err := d.userAccess()
	if err != nil {
		return r, err
	}
	r.TLS, r.Login = access.TLS, access.Login
	files := d.credentials()
	d.atClose(func() { _ = os.RemoveAll(files.Dir) }) // keys are not kept with the data
	r.Environment, err = files.Write(d.places(), nil)
	r.Environment = append(r.Environment, "ETCDCTL_ENDPOINTS="+strings.Join(r.Endpoints, ","))
	return r, err
}
