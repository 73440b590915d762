package restore

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// service stops and starts etcd on the user's behalf.
type service interface {
	// Names lists what Stop stops.
	Names() []string
	// Stop returns when etcd has exited. If it fails, etcd runs as before.
	Stop(ctx context.Context) error
	// Stopped reports whether Stop has stopped anything that has not been started since.
	Stopped() bool
	// StartEtcd starts etcd without waiting for quorum, and Start starts whatever else Stop has stopped.
	StartEtcd(ctx context.Context) error
	Start(ctx context.Context) error
	// PutBack reverts Stop without waiting.
	PutBack() error
}

// service returns nil if the user stops and starts etcd.
func (o Options) service() service {
	if o.Local.Pods != nil {
		return o.Local.Pods
	}
	return nil
}

// releaseService starts a service that the operation has left stopped, or says why it stays stopped.
func (op *operation) releaseService() error {
	pods := op.Local.Pods
	switch {
	case pods == nil || !pods.Stopped():
	case op.mustStayStopped():
		op.linef("The static pods are stopped, and their manifests are in %s. The next restore will start the pods. If you replace the "+
			"member instead of restoring it, move the manifests back yourself.", shell.Path(pods.StoppedDir()))
	case op.confirmed && !op.isExchanging():
		return pods.PutBack()
	default:
		op.linef("The static pods are stopped. Their manifests are in %s until the restore is finished or undone.",
			shell.Path(pods.StoppedDir()))
	}
	return nil
}

// startOld starts the service after an undo. It does not wait for quorum.
func (op *operation) startOld(ctx context.Context) error {
	s := op.service()
	op.linef("Starting %s", list(s.Names()))
	if err := errors.Join(s.StartEtcd(ctx), s.Start(ctx)); err != nil {
		return err
	}
	op.linef("The cluster may not have quorum yet. %s", node.BackOffAdvice)
	return nil
}

// checkStopped returns an error wrapping ErrRunning if the user must stop etcd first.
func (op *operation) checkStopped() error {
	if op.local.locked && op.service() == nil {
		return op.runningError()
	}
	return nil
}

func (op *operation) runningError() error {
	return fmt.Errorf("%w: %s is locked. Stop etcd on this node now, and run the command again", ErrRunning, shell.Path(op.Local.DataDir))
}
