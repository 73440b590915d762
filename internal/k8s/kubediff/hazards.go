package kubediff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Settings contains the objects in a backup that can block a restored cluster.
type Settings struct {
	Webhooks   []Webhooks
	Services   []APIService
	Slices     []EndpointSlice
	Namespaces []Namespace
}

// ObjectMeta is the subset of an object's metadata that Settings uses.
type ObjectMeta struct {
	Name              string
	Namespace         string
	Labels            map[string]string
	DeletionTimestamp string
}

// Service is a reference to a Kubernetes Service.
type Service struct{ Namespace, Name string }

// Webhooks is a ValidatingWebhookConfiguration or a MutatingWebhookConfiguration.
type Webhooks struct {
	Resource string `json:"-"` // the resource name for kubectl
	Metadata ObjectMeta
	Webhooks []struct {
		FailurePolicy string
		ClientConfig  struct{ Service *Service }
		Rules         []struct{ APIGroups, Resources []string }
	}
}

// APIService registers an API group that an aggregated API server serves.
type APIService struct {
	Metadata ObjectMeta
	Spec     struct{ Service *Service }
}

// EndpointSlice lists endpoints of a Service.
type EndpointSlice struct {
	Metadata  ObjectMeta
	Endpoints []struct {
		Addresses  []string
		Conditions struct{ Ready *bool }
	}
}

// Namespace is a Kubernetes Namespace, which may be terminating.
type Namespace struct{ Metadata ObjectMeta }

// Hazards describes each problem that the objects will cause after a restore, with a command that resolves it if there is one.
func (s Settings) Hazards() (hazards []string) {
	for _, w := range s.Webhooks {
		if text := s.webhookHazard(w); text != "" {
			hazards = append(hazards, text)
		}
	}
	for _, api := range s.Services {
		if service := api.Spec.Service; service != nil && !s.hasReadyEndpoint(*service) {
			hazards = append(hazards, fmt.Sprintf("APIService %s is unavailable until %s/%s is running. "+
				"That service has no ready endpoint in the backup.",
				api.Metadata.Name, service.Namespace, service.Name))
		}
	}
	var terminating []string
	for _, n := range s.Namespaces {
		if n.Metadata.DeletionTimestamp != "" {
			terminating = append(terminating, n.Metadata.Name)
		}
	}
	if len(terminating) > 0 {
		hazards = append(hazards, "These terminating namespaces will be deleted when their finalizers complete: "+
			strings.Join(terminating, ", ")+".")
	}
	return hazards
}

// webhookHazard describes the first webhook in w that rejects writes because its service is unavailable. It returns "" if there is none.
func (s Settings) webhookHazard(w Webhooks) string {
	for _, hook := range w.Webhooks {
		service := hook.ClientConfig.Service
		if hook.FailurePolicy == "Ignore" || len(hook.Rules) == 0 || service == nil || s.hasReadyEndpoint(*service) {
			continue
		}
		blockedWrites := []string{}
		for _, rule := range hook.Rules {
			if slices.Contains(rule.Resources, "*") || slices.Contains(rule.Resources, "*/*") {
				blockedWrites = []string{"every write"}
				if !slices.Contains(rule.APIGroups, "*") {
					blockedWrites = []string{"every write to " + describeGroups(rule.APIGroups)}
				}
				break
			}
			blockedWrites = append(blockedWrites, "writes to "+strings.Join(rule.Resources, ", "))
		}
		return fmt.Sprintf("Webhook %s blocks %s until %s/%s is running. That service has no ready endpoint in the backup. "+
			"If its pods do not start, run: kubectl delete %s",
			w.Metadata.Name, strings.Join(blockedWrites, " and "), service.Namespace, service.Name, shell.Join(w.Resource, w.Metadata.Name))
	}
	return ""
}

// describeGroups returns a phrase such as "group apps" or "groups core, apps". The core group's name in a rule is empty.
func describeGroups(groups []string) string {
	var names []string
	for _, group := range groups {
		names = append(names, cmp.Or(group, "core"))
	}
	if len(names) == 1 {
		return "group " + names[0]
	}
	return "groups " + strings.Join(names, ", ")
}

// hasReadyEndpoint reports whether the service has a ready endpoint.
func (s Settings) hasReadyEndpoint(service Service) bool {
	return slices.ContainsFunc(s.Slices, func(e EndpointSlice) bool {
		if e.Metadata.Namespace != service.Namespace || e.Metadata.Labels["kubernetes.io/service-name"] != service.Name {
			return false
		}
		for _, endpoint := range e.Endpoints {
			ready := endpoint.Conditions.Ready == nil || *endpoint.Conditions.Ready // Kubernetes treats an unset condition as ready
			if ready && len(endpoint.Addresses) > 0 {
				return true
			}
		}
		return false
	})
}
