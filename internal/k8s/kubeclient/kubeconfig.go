package kubeclient

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	_ "k8s.io/client-go/plugin/pkg/client/auth/oidc" // registers the auth-provider "oidc"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// Load returns a client for the cluster that kubectl would use with these values of --kubeconfig and --context. Both may be empty. Without
// a kubeconfig, Load uses the service account of the pod that this process runs in. The client retries requests as kubectl does.
//
// The caller must close the client.
func Load(file, context string) (*Client, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = file
	rules.MigrationRules = nil     // migration would create ~/.kube/config
	rules.WarnIfAllMissing = false // reported as an error below
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: context})
	kubeconfig, err := loader.RawConfig()
	if err != nil {
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	specified := cmp.Or(file, os.Getenv(clientcmd.RecommendedConfigPathEnvVar)) != ""
	context = cmp.Or(context, kubeconfig.CurrentContext)
	if err := checkContext(kubeconfig, context, specified); err != nil {
		return nil, err
	}
	config, err := loader.ClientConfig()
	switch {
	case clientcmd.IsEmptyConfig(err) && len(kubeconfig.Contexts) > 0:
		return nil, contextError(kubeconfig, "the kubeconfig does not select a cluster")
	case clientcmd.IsEmptyConfig(err):
		return nil, problem.Next(errors.New("no kubeconfig found, and not running in a pod"), "specify a file with --kubeconfig or $KUBECONFIG")
	case err != nil:
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	namespace, _, err := loader.Namespace()
	if err != nil {
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	if selected := kubeconfig.Contexts[context]; selected != nil {
		namespace = cmp.Or(selected.Namespace, namespace) // unlike kubectl, the loader ignores a context that has no cluster
	}
	client, err := newClient(config, retryLikeKubectl)
	if err != nil {
		return nil, err
	}
	client.Namespace = namespace
	client.Context = context
	client.reconnects = true
	return client, nil
}

// checkContext returns an error if the kubeconfig is meant to select a cluster but does not. In a pod, client-go would use the pod's own
// cluster for some of these mistakes. specified reports whether the user specified the kubeconfig, rather than relying on the default file.
func checkContext(kubeconfig api.Config, name string, specified bool) error {
	context := kubeconfig.Contexts[name]
	switch {
	case name == "" && specified && len(kubeconfig.Clusters) > 0:
		return contextError(kubeconfig, "the kubeconfig has no current-context")
	case name == "":
		return nil
	case context == nil:
		return contextError(kubeconfig, fmt.Sprintf("the kubeconfig has no context %q", name))
	case context.Cluster == "" && len(kubeconfig.Clusters) == 0:
		return nil // in a pod, such a context only selects a namespace
	}
	if cluster := kubeconfig.Clusters[context.Cluster]; cluster == nil || cluster.Server == "" {
		return contextError(kubeconfig, fmt.Sprintf("kubeconfig context %q refers to an undefined cluster", name))
	}
	return nil
}

// contextError returns an error that states the problem and lists the contexts to choose from.
func contextError(kubeconfig api.Config, what string) error {
	if len(kubeconfig.Contexts) == 0 {
		return problem.Next(errors.New(what), "use --kubeconfig or $KUBECONFIG to specify a file that defines a context")
	}
	return problem.Next(errors.New(what),
		"use --context to choose one of these contexts: %s", strings.Join(slices.Sorted(maps.Keys(kubeconfig.Contexts)), ", "))
}
