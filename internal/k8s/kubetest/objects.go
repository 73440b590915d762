package kubetest

import (
	"cmp"
	"encoding/json"
	"fmt"
)

// Pod describes a pod that has the label app=App.
type Pod struct {
	Name      string // also its hostname
	UID       string // the default is Name
	App       string
	Subdomain string
	IP        string // empty if it has not started
	Phase     string // the default is Running
	NotReady  bool
	Deleting  bool
	// Backends maps each of its ports to the local address that serves it. Port 2379 has the name "client".
	Backends map[int]string
}

// Service describes a Service that selects the pods with the label app=App, or has no selector if App is empty.
type Service struct {
	Name            string
	App             string
	IP              string // empty for a headless Service
	Port            int    // 0 if it lists no port
	TargetPort      string // a JSON number or string
	PublishNotReady bool
}

// PutPod creates or updates a pod.
func (s *Server) PutPod(p Pod) {
	var deletion, addresses string
	if p.Deleting {
		deletion = `"deletionTimestamp": "2000-01-01T00:00:00Z",`
	}
	if p.IP != "" {
		addresses = fmt.Sprintf(`{"ip": %q}`, p.IP)
	}
	ready := "True"
	if p.NotReady {
		ready = "False"
	}
	object := fmt.Sprintf(`{
		"metadata": {%s "name": %q, "uid": %q, "labels": {"app": %q}},
		"spec": {"hostname": %[2]q, "subdomain": %[5]q, "containers": [{"ports": [{"name": "client", "containerPort": 2379}]}]},
		"status": {"phase": %q, "podIPs": [%s], "conditions": [{"type": "Ready", "status": %q}]}}`,
		deletion, p.Name, cmp.Or(p.UID, p.Name), p.App, p.Subdomain, cmp.Or(p.Phase, "Running"), addresses, ready)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.backends[p.Name] = p.Backends
	s.record("MODIFIED", "pods", p.Name, object)
}

// DeletePod deletes a pod. Like a forced deletion, it leaves the pod's connections open.
func (s *Server) DeletePod(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.backends, name)
	s.record("DELETED", "pods", name, fmt.Sprintf(`{"metadata": {"name": %q}}`, name))
}

// PutService creates or updates a Service.
func (s *Server) PutService(service Service) {
	var selector, ports string
	if service.App != "" {
		selector = fmt.Sprintf(`"app": %q`, service.App)
	}
	if service.Port != 0 {
		ports = fmt.Sprintf(`{"protocol": "TCP", "port": %d, "targetPort": %s}`, service.Port, service.TargetPort)
	}
	object := fmt.Sprintf(`{"metadata": {"name": %q},
		"spec": {"selector": {%s}, "clusterIPs": [%q], "ports": [%s], "publishNotReadyAddresses": %t}}`,
		service.Name, selector, cmp.Or(service.IP, "None"), ports, service.PublishNotReady)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.record("MODIFIED", "services", service.Name, object)
}

// record adds an event and wakes the watches. The caller must hold s.mu.
func (s *Server) record(kind, resource, name, object string) {
	s.events = append(s.events, event{Type: kind, Object: json.RawMessage(object), resource: resource, name: name})
	close(s.changed)
	s.changed = make(chan struct{})
}

func encode(items []json.RawMessage) []byte {
	text, _ := json.Marshal(items) // the items are valid JSON
	return text
}
