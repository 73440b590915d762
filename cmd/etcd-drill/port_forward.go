package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/k8s/portforward"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const portForwardUsage = "connect to the running cluster through the Kubernetes API server. " +
	"URLs then use the names that pods use, for example https://etcd.default.svc:2379"

// portForwardFlags select the Kubernetes cluster of a command that has no runtime.
type portForwardFlags struct {
	enabled bool
	config  portforward.Config
}

func (p *portForwardFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&p.enabled, "port-forward", false, portForwardUsage)
	flags.StringVar(&p.config.Kubeconfig, "kubeconfig", "", "kubeconfig file to use with --port-forward (default: same as kubectl)")
	flags.StringVar(&p.config.Context, "context", "", "kubeconfig context to use with --port-forward (default: the current context)")
	flags.StringVarP(&p.config.Namespace, "namespace", "n", "",
		"namespace in which --port-forward looks up short names (default: the context's namespace)")
	markAdvanced(flags, "kubeconfig", "context", "namespace")
}

// selected returns the cluster with its context and namespace filled in, so that a later change of the current context has no effect. It
// returns nil without --port-forward.
func (p *portForwardFlags) selected(ctx context.Context, flags *pflag.FlagSet) (*portforward.Config, error) {
	if name := firstGiven(flags, "kubeconfig", "context", "namespace"); name != "" && !p.enabled {
		return nil, usage(problem.Next(fmt.Errorf("--%s applies only to forwarded connections", name), "Add --port-forward"))
	}
	if !p.enabled {
		return nil, nil
	}
	forwarder, err := portforward.New(ctx, p.config)
	if err != nil {
		return nil, err
	}
	return new(forwarder.Config()), forwarder.Close() //nolint:contextcheck // it must also clean up after an interruption
}

// checkingText returns the first progress line of a command that reads a running cluster. forward may be nil.
func checkingText(forward *portforward.Config) string {
	if forward == nil {
		return "checking the cluster"
	}
	return "checking the cluster through " + forward.String()
}

// addPortForward adds --port-forward to check, where it shares the flags of --runtime kube.
func (c *checkCommand) addPortForward(flags *pflag.FlagSet) {
	flags.BoolVar(&c.portForward, "port-forward", false, portForwardUsage)
	flags.Lookup("kubeconfig").Usage = "kubeconfig file to use with --port-forward or --runtime kube (default: same as kubectl)"
	flags.Lookup("context").Usage = "kubeconfig context to use with --port-forward or --runtime kube (default: the current context)"
	flags.Lookup("namespace").Usage = "namespace in which --port-forward looks up short names (default: the context's namespace), " +
		"and for --runtime kube (default: a new namespace for each run)"
}

// validatePortForward returns a usage error if --port-forward conflicts with other flags, or seems to be missing.
func (c *checkCommand) validatePortForward(args []string, flags *pflag.FlagSet) error {
	name := firstGiven(flags, "kubeconfig", "context", "namespace")
	isUsed := c.portForward || c.runtime == string(host.Kube)
	switch {
	case c.portForward && (c.local || c.needsLocalURL(args)):
		return usage(problem.Next(errors.New("--port-forward cannot be used with the member on this host"),
			"Specify a URL in the Kubernetes cluster, or remove --port-forward"))
	case name != "" && !isUsed:
		return usage(fmt.Errorf("--%s requires --port-forward or --runtime kube", name))
	}
	return nil
}

// runForwarded runs a check that reaches the user's clusters through the API server.
func (c *checkCommand) runForwarded(ctx context.Context, s spec.Spec) (err error) {
	config := portforward.Config{Kubeconfig: c.kube.Kubeconfig, Context: c.kube.Context, Namespace: c.kube.Namespace}
	forwarder, err := portforward.New(ctx, config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, forwarder.Close()) }() //nolint:contextcheck // it must also clean up after an interruption
	forwarder.KeepPods()
	c.kube.Context = forwarder.Config().Context // --runtime kube must use the same cluster
	if !c.quiet {
		fmt.Fprintf(c.proc.textErr(), "Connecting through %s.\n", shell.Escape(forwarder.Config().String()))
	}
	for _, cluster := range []*fetch.Living{s.UserBackup.Living, s.UserBackup.Against, s.UserBackup.Restored} {
		if cluster == nil {
			continue
		}
		if err := forwarder.Check(ctx, cluster.Endpoints, nil); err != nil {
			return err
		}
	}
	s.UserBackup = spec.WithForwarder(*s.UserBackup, forwarder)
	return c.run(ctx, s)
}
