package portforward

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// metadata, pod and service have the fields of the Kubernetes objects that decide where a connection goes.
type metadata struct {
	Name              string
	UID               string
	ResourceVersion   string
	Labels            map[string]string
	DeletionTimestamp string
}

type pod struct {
	Metadata metadata
	Spec     struct {
		Hostname       string
		Subdomain      string
		Containers     []container
		InitContainers []container
	}
	Status struct {
		Phase      string
		PodIPs     []struct{ IP netip.Addr }
		Conditions []condition
	}
}

type container struct {
	Ports []struct {
		Name          string
		ContainerPort int
	}
}

type condition struct{ Type, Status string }

func (p pod) name() string { return p.Metadata.Name }

// hasNetwork reports whether the pod has an address that still belongs to it.
func (p pod) hasNetwork() bool {
	return len(p.Status.PodIPs) > 0 && p.Status.Phase != "Succeeded" && p.Status.Phase != "Failed"
}

func (p pod) hasAddress(address netip.Addr) bool {
	return p.hasNetwork() && slices.Contains(p.Status.PodIPs, struct{ IP netip.Addr }{address})
}

// isServing reports whether the pod passes its readiness probes, even if it is being deleted.
func (p pod) isServing() bool {
	return slices.Contains(p.Status.Conditions, condition{Type: "Ready", Status: "True"})
}

type service struct {
	Metadata metadata
	Spec     struct {
		Selector                 map[string]string
		ClusterIPs               []string
		Ports                    []servicePort
		PublishNotReadyAddresses bool
	}
}

type servicePort struct {
	Protocol   string
	Port       int
	TargetPort json.RawMessage // a number or a name
}

func (s service) name() string { return s.Metadata.Name }

func (s service) isHeadless() bool { return slices.Contains(s.Spec.ClusterIPs, "None") }

// selects reports whether the pod is one of the Service's endpoints, ready or not.
func (s service) selects(p pod) bool {
	for key, want := range s.Spec.Selector {
		if value, found := p.Metadata.Labels[key]; !found || value != want {
			return false
		}
	}
	return p.hasNetwork()
}

// publishes reports whether a selected pod is a ready endpoint (podToEndpoint in k8s.io/endpointslice/utils.go).
func (s service) publishes(p pod) bool {
	return s.Spec.PublishNotReadyAddresses || p.isServing() && p.Metadata.DeletionTimestamp == ""
}

// calls reports whether a selected pod has the given name within the Service. A pod without a hostname there goes by its address.
func (s service) calls(p pod, host string) bool {
	if p.Spec.Hostname != "" && p.Spec.Subdomain == s.name() {
		return p.Spec.Hostname == host
	}
	return p.hasAddress(parseDashed(host))
}

// on returns the pod's port that the Service's port leads to, or 0 if the pod has no port of that name.
func (s servicePort) on(p pod) int {
	if number, err := strconv.Atoi(string(s.TargetPort)); err == nil {
		return number
	}
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		for _, port := range c.Ports {
			if port.Name != "" && port.Name == strings.Trim(string(s.TargetPort), `"`) {
				return port.ContainerPort
			}
		}
	}
	return 0
}
