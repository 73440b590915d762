package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

var (
	// ErrNoCluster marks that no cluster is configured, or that it does not answer.
	ErrNoCluster = errors.New("no Kubernetes cluster")
	// ErrNoRights marks that this user may not do on the cluster what a drill does.
	ErrNoRights = errors.New("this user may not do all that is needed")
)

// connectWithin bounds every question to the cluster before the first pod.
const connectWithin = 20 * time.Second

func (r *Runtime) connect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	var err error
	if r.api, err = kubeclient.Load(r.cfg.Kubeconfig, r.cfg.Context); err != nil {
		return fmt.Errorf("%w: %w", ErrNoCluster, err)
	}
	r.home = cmp.Or(r.cfg.Namespace, r.api.Namespace)
	var version struct{ GitVersion, Platform string }
	if err := r.api.Get(ctx, "/version", &version); err != nil {
		return fmt.Errorf("%w answers at %s: %w", ErrNoCluster, r.api.Server, err)
	}
	r.version = version.GitVersion
	_, r.arch, _ = strings.Cut(version.Platform, "/") // that of the API server; its nodes rarely have another
	return r.checkRights(ctx)
}

// needed are the verbs that a drill uses, by resource. The Role in deploy/role.yaml grants them.
func needed() map[string][]string {
	return map[string][]string{
		"pods":                   {"get", "list", "create", "patch", "delete"},
		"pods/exec":              {"get", "create"},
		"pods/log":               {"get"},
		"services":               {"list", "create", "delete"},
		"persistentvolumeclaims": {"get", "list", "create", "delete"},
	}
}

// checkRights names everything that this user may not do and must.
func (r *Runtime) checkRights(ctx context.Context) error {
	wanted := needed()
	if r.cfg.Namespace == "" {
		wanted["namespaces"] = []string{"create", "list", "delete"}
	}
	var mu sync.Mutex
	var missing []string
	work, ctx := errgroup.WithContext(ctx)
	for resource, verbs := range wanted {
		for _, verb := range verbs {
			work.Go(func() error {
				kind, sub, _ := strings.Cut(resource, "/")
				allowed, err := r.may(ctx, verb, kind, sub)
				if err == nil && !allowed {
					mu.Lock()
					defer mu.Unlock()
					missing = append(missing, verb+" "+resource)
				}
				return err
			})
		}
	}
	if err := work.Wait(); err != nil {
		return fmt.Errorf("ask the cluster what this user may do: %w", err)
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	if r.cfg.Namespace == "" {
		return fmt.Errorf("%w in all namespaces: %s; name one with --namespace, in which the Role of deploy/role.yaml suffices",
			ErrNoRights, strings.Join(missing, ", "))
	}
	return fmt.Errorf("%w in namespace %s: %s; the Role of deploy/role.yaml grants it",
		ErrNoRights, r.cfg.Namespace, strings.Join(missing, ", "))
}

// may tells whether this user may do this to things of this kind.
func (r *Runtime) may(ctx context.Context, verb, kind, sub string) (bool, error) {
	namespace := r.cfg.Namespace
	if kind == "nodes" { // they are in none
		namespace = ""
	}
	question, err := json.Marshal(map[string]any{
		"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "spec": map[string]any{
			"resourceAttributes": map[string]string{"namespace": namespace, "verb": verb, "resource": kind, "subresource": sub},
		},
	})
	if err != nil {
		return false, err
	}
	answer, err := r.api.Send(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", kubeclient.JSON, question)
	if err != nil {
		return false, err
	}
	var review struct{ Status struct{ Allowed bool } }
	err = json.Unmarshal(answer, &review)
	return review.Status.Allowed, err
}
