package kube

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

var _ harness.OnMachine = (*node)(nil)

// What Config.LoseNode finds in $ACTION.
const (
	actionStop  = "stop"
	actionStart = "start"
)

// unableToLose returns why no machine can be taken away; nil if a command does it, or this user may cordon nodes.
func (r *Runtime) unableToLose(ctx context.Context) error {
	if r.cfg.LoseNode != "" {
		return nil
	}
	allowed, err := r.mayCordon(ctx)
	if err == nil && !allowed {
		err = harness.Unsupported("this user may not cordon nodes; give a command that stops them, with --lose-node-command")
	}
	return err
}

func (r *Runtime) mayCordon(ctx context.Context) (bool, error) {
	for _, verb := range []string{"list", "patch"} {
		if allowed, err := r.may(ctx, verb, "nodes", ""); err != nil || !allowed {
			return false, err
		}
	}
	return true, nil
}

// loseWithin is how long Kubernetes may take to notice that a node is silent; 50 s by default.
const loseWithin = 2 * time.Minute

// LoseMachine has the command stop the node of the cluster, or cordons it and removes the member there. Then it gives up the volume.
func (n *node) LoseMachine(ctx context.Context) error {
	life, err := n.now()
	if err == nil {
		err = n.site.lose(ctx, life.pod.node)
	}
	if err == nil && n.site.runtime.cfg.LoseNode == "" {
		err = n.Signal(ctx, harness.Kill)
	}
	if err == nil {
		late := fmt.Errorf("after %s Kubernetes still calls node %s ready", loseWithin, life.pod.node)
		ctx, cancel := context.WithTimeoutCause(ctx, loseWithin, late)
		defer cancel()
		select {
		case <-life.ended:
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if err == nil {
		err = n.disk.Erase(ctx)
	}
	return err
}

// lose takes the machine away. It refuses one on which another member runs, because that would be lost with it.
func (s *site) lose(ctx context.Context, machine string) error {
	users := 0
	for _, other := range s.Nodes() {
		other.mu.Lock()
		if other.life != nil && other.life.running() && other.life.pod.node == machine {
			users++
		}
		other.mu.Unlock()
	}
	if users > 1 {
		return fmt.Errorf("%d members run on node %s; every member needs a node of its own", users, machine)
	}
	kind := "node"
	if s.runtime.cfg.LoseNode != "" {
		kind = harness.StoppedMachine
	}
	if err := s.run.Note(kind, machine); err != nil {
		return err
	}
	if s.runtime.cfg.LoseNode != "" {
		s.mu.Lock()
		s.lost = append(s.lost, machine)
		s.mu.Unlock()
		return s.runtime.command(ctx, machine, actionStop)
	}
	return s.runtime.cordon(ctx, machine, fmt.Sprintf(`{"metadata":{"labels":{%q:%q}},"spec":{"unschedulable":true}}`, labelRun, s.run.ID()))
}

// command runs Config.LoseNode.
func (r *Runtime) command(ctx context.Context, machine, action string) error {
	cmd := exec.CommandContext(ctx, "sh", "-c", r.cfg.LoseNode)
	cmd.Env = append(os.Environ(), "NODE="+machine, "ACTION="+action)
	cmd.WaitDelay = time.Second
	said, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s node %s with --lose-node-command: %w: %s", action, machine, err, bytes.TrimSpace(said))
	}
	return nil
}

func (r *Runtime) cordon(ctx context.Context, machine, patch string) error {
	if err := r.patch(ctx, "", "nodes", machine, patch); err != nil {
		return fmt.Errorf("cordon node %s: %w", machine, err)
	}
	return nil
}

// returnMachines starts the nodes that the command has stopped.
func (s *site) returnMachines(ctx context.Context) (err error) {
	s.mu.Lock()
	lost := s.lost
	s.lost = nil
	s.mu.Unlock()
	for _, machine := range lost {
		err = errors.Join(err, s.runtime.command(ctx, machine, actionStart))
	}
	return err
}

// uncordon lets Kubernetes use the nodes again that a run has cordoned.
func (r *Runtime) uncordon(ctx context.Context, runID string) error {
	if allowed, err := r.mayCordon(ctx); err != nil || !allowed {
		return err
	}
	var found struct{ Items []struct{ Metadata metadata } }
	if err := r.list(ctx, "", "nodes", labelRun+"="+runID, &found); err != nil {
		return fmt.Errorf("look for cordoned nodes: %w", err)
	}
	for _, machine := range found.Items {
		patch := fmt.Sprintf(`{"metadata":{"labels":{%q:null}},"spec":{"unschedulable":null}}`, labelRun)
		if err := r.cordon(ctx, machine.Metadata.Name, patch); err != nil {
			return err
		}
	}
	return nil
}
