//go:build integration

package workflow_test

import (
	"context"
	"io"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/capability"
)

// ignoringRuntime runs real members as local processes, but reports success for one kind of action without performing it. All of its
// observations are real.
type ignoringRuntime struct {
	harness.Runtime
	ignored atomic.Pointer[action]
	skipped atomic.Int64 // the number of calls that did nothing
}

// perform calls do, unless the action is the ignored one.
func (r *ignoringRuntime) perform(a action, do func() error) error {
	if ignored := r.ignored.Load(); ignored == nil || *ignored != a {
		return do()
	}
	r.skipped.Add(1)
	return nil
}

// cancelAfterSkip cuts short the wait for an effect, once the call that should have caused that effect was ignored.
func (r *ignoringRuntime) cancelAfterSkip(ctx context.Context, cancel context.CancelFunc) {
	defer cancel()
	for skipped := false; !skipped && ctx.Err() == nil; {
		skipped = r.skipped.Load() > 0
		_ = await.Pause(ctx, 200*time.Millisecond) // fails only if ctx is done
	}
}

func (r *ignoringRuntime) Open(ctx context.Context, run *harness.Run) (harness.Site, error) {
	site, err := r.Runtime.Open(ctx, run)
	if err != nil {
		return nil, err
	}
	return ignoringSite{Site: site, runtime: r}, nil
}

type ignoringSite struct {
	harness.Site
	runtime *ignoringRuntime
}

func (s ignoringSite) NewDisk(ctx context.Context, name string) (harness.Disk, error) {
	disk, err := s.Site.NewDisk(ctx, name)
	if err != nil {
		return nil, err
	}
	return &ignoringDisk{localDisk: disk.(localDisk), runtime: s.runtime}, nil
}

func (s ignoringSite) NewNode(ctx context.Context, spec harness.NodeSpec) (harness.Node, error) {
	spec.Disk = spec.Disk.(*ignoringDisk).localDisk
	node, err := s.Site.NewNode(ctx, spec)
	if err != nil {
		return nil, err
	}
	return &ignoringNode{localNode: node.(localNode), runtime: s.runtime}, nil
}

type localDisk interface {
	harness.Disk
	capability.Lister
	capability.Unlinker
	capability.Misbehaving
}

type ignoringDisk struct {
	localDisk
	runtime *ignoringRuntime
}

func (d *ignoringDisk) CopyTo(ctx context.Context, to harness.Disk) error {
	return d.localDisk.CopyTo(ctx, to.(*ignoringDisk).localDisk)
}

func (d *ignoringDisk) Fetch(ctx context.Context, path string, w io.Writer) error {
	if filepath.Ext(path) != ".broken" {
		return d.localDisk.Fetch(ctx, path, w)
	}
	return d.runtime.perform(repairing, func() error { return d.localDisk.Fetch(ctx, path, w) })
}

func (d *ignoringDisk) Put(ctx context.Context, path, file string) error {
	return d.runtime.perform(overwriting, func() error { return d.localDisk.Put(ctx, path, file) })
}

func (d *ignoringDisk) Erase(ctx context.Context) error {
	return d.runtime.perform(deleting, func() error { return d.localDisk.Erase(ctx) })
}

func (d *ignoringDisk) Unlink(ctx context.Context) error {
	return d.runtime.perform(deleting, func() error { return d.localDisk.Unlink(ctx) })
}

func (d *ignoringDisk) Behave(ctx context.Context, state faultydisk.State) error {
	return d.runtime.perform(misbehaving, func() error { return d.localDisk.Behave(ctx, state) })
}

func (d *ignoringDisk) DelaySyncs(ctx context.Context, delay time.Duration) error {
	if err := d.localDisk.DelaySyncs(ctx, time.Millisecond); err != nil {
		return err
	}
	return d.runtime.perform(timing, func() error { return d.localDisk.DelaySyncs(ctx, delay) })
}

type localNode interface {
	harness.Node
	harness.Confirming
	harness.Filtering
	capability.Delaying
	capability.Expiring
	harness.ToolRunner
}

type ignoringNode struct {
	localNode
	runtime *ignoringRuntime
}

func (n *ignoringNode) Start(ctx context.Context) error {
	return n.runtime.perform(restarting, func() error { return n.localNode.Start(ctx) })
}

func (n *ignoringNode) Signal(ctx context.Context, s harness.Signal) error {
	return n.runtime.perform(signaling, func() error { return n.localNode.Signal(ctx, s) })
}

func (n *ignoringNode) Cut(ctx context.Context, c harness.Cut) error {
	c.From = localNodes(c.From)
	c.To = localNodes(c.To)
	return n.runtime.perform(filtering, func() error { return n.localNode.Cut(ctx, c) })
}

func (n *ignoringNode) Reaches(ctx context.Context, others []harness.Node) ([]bool, error) {
	return n.localNode.Reaches(ctx, localNodes(others))
}

func (n *ignoringNode) Delay(ctx context.Context, minDelay, maxDelay time.Duration) error {
	return n.runtime.perform(delaying, func() error { return n.localNode.Delay(ctx, minDelay, maxDelay) })
}

func (n *ignoringNode) DelaySending(ctx context.Context, delay time.Duration) error {
	if err := n.localNode.DelaySending(ctx, time.Millisecond); err != nil {
		return err
	}
	return n.runtime.perform(timing, func() error { return n.localNode.DelaySending(ctx, delay) })
}

func (n *ignoringNode) ReplaceFile(ctx context.Context, name string, content []byte) error {
	return n.runtime.perform(expiring, func() error { return n.localNode.ReplaceFile(ctx, name, content) })
}

func (n *ignoringNode) ResetConnections(ctx context.Context) error {
	return n.runtime.perform(resetting, func() error { return n.localNode.ResetConnections(ctx) })
}

func (n *ignoringNode) LoseMachine(context.Context) error {
	return n.runtime.perform(losing, func() error { return harness.ErrOneMachine })
}

func localNodes(nodes []harness.Node) (local []harness.Node) {
	for _, node := range nodes {
		local = append(local, node.(*ignoringNode).localNode)
	}
	return local
}
