package kubediff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Settings are the objects of a backup that can stop a restored cluster.
type Settings struct {
	Webhooks   []Webhooks
	Services   []APIService
	Slices     []EndpointSlice
	Namespaces []Namespace
}

// Named is the metadata that Settings need.
type Named struct {
	Name, Namespace   string
	Labels            map[string]string
	DeletionTimestamp string
}

// Service names a Service of the cluster.
type Service struct{ Namespace, Name string }

// Webhooks is a ValidatingWebhookConfiguration or a MutatingWebhookConfiguration.
type Webhooks struct {
	Resource string `json:"-"` // for kubectl
	Metadata Named
	Webhooks []struct {
		FailurePolicy string
		ClientConfig  struct{ Service *Service }
		Rules         []struct{ APIGroups, Resources []string }
	}
}

// APIService is a group that another API server serves.
type APIService struct {
	Metadata Named
	Spec     struct{ Service *Service }
}

// EndpointSlice lists endpoints of a Service.
type EndpointSlice struct {
	Metadata  Named
	Endpoints []struct {
		Addresses  []string
		Conditions struct{ Ready *bool }
	}
}

// Namespace may be in deletion.
type Namespace struct{ Metadata Named }

// Hazards returns a sentence for everything that will hurt after a restore, with the command that helps.
func (s Settings) Hazards() (all []string) {
	for _, w := range s.Webhooks {
		if text := s.webhook(w); text != "" {
			all = append(all, text)
		}
	}
	for _, a := range s.Services {
		if at := a.Spec.Service; at != nil && !s.serves(*at) {
			all = append(all, fmt.Sprintf("API group %s does not answer until %s/%s runs. It has no ready endpoint in the backup.",
				a.Metadata.Name, at.Namespace, at.Name))
		}
	}
	var leaving []string
	for _, n := range s.Namespaces {
		if n.Metadata.DeletionTimestamp != "" {
			leaving = append(leaving, n.Metadata.Name)
		}
	}
	if len(leaving) > 0 {
		all = append(all, "Controllers go on deleting these namespaces, or wait for their finalizers: "+strings.Join(leaving, ", ")+".")
	}
	return all
}

// webhook returns a sentence if a webhook refuses writes because nothing answers for it.
func (s Settings) webhook(w Webhooks) string {
	for _, hook := range w.Webhooks {
		at := hook.ClientConfig.Service
		if hook.FailurePolicy == "Ignore" || at == nil || s.serves(*at) {
			continue
		}
		blocked := []string{}
		for _, rule := range hook.Rules {
			if slices.Contains(rule.Resources, "*") || slices.Contains(rule.Resources, "*/*") {
				blocked = []string{"every write"}
				if !slices.Contains(rule.APIGroups, "*") {
					blocked = []string{"every write to group " + strings.Join(rule.APIGroups, ", ")}
				}
				break
			}
			blocked = append(blocked, "writes to "+strings.Join(rule.Resources, ", "))
		}
		return fmt.Sprintf("Webhook %s blocks %s until %s/%s runs. It has no ready endpoint in the backup. If its pods do not start: "+
			"kubectl delete %s", w.Metadata.Name, strings.Join(blocked, " and "), at.Namespace, at.Name, shell.Join(w.Resource, w.Metadata.Name))
	}
	return ""
}

// serves reports whether the Service has a ready endpoint.
func (s Settings) serves(at Service) bool {
	return slices.ContainsFunc(s.Slices, func(e EndpointSlice) bool {
		if e.Metadata.Namespace != at.Namespace || e.Metadata.Labels["kubernetes.io/service-name"] != at.Name {
			return false
		}
		for _, endpoint := range e.Endpoints {
			if len(endpoint.Addresses) > 0 && (endpoint.Conditions.Ready == nil || *endpoint.Conditions.Ready) {
				return true
			}
		}
		return false
	})
}
