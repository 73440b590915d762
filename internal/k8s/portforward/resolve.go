package portforward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

var (
	// errNotFound is the class of the errors for a Service or an address that does not exist at the moment.
	errNotFound = fmt.Errorf("not found: %w", syscall.ECONNREFUSED)
	// errNoPod means that a Service exists, but has no pod to connect to.
	errNoPod = fmt.Errorf("%w", syscall.ECONNREFUSED)
)

// target is a port of one pod. A pod that replaces it under the same name is a different target.
type target struct {
	namespace string
	pod       string
	uid       string
	port      int
}

// resolve returns the targets that an address of the form HOST:PORT leads to. It returns at least one, or an error.
func (f *Forwarder) resolve(ctx context.Context, address string) ([]target, error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("invalid port %q", portText)
	}
	names := f.readings(host)
	if len(names) == 0 {
		return nil, problem.Next(fmt.Errorf("%s is not a name in the Kubernetes cluster", host),
			"Specify SERVICE.NAMESPACE.svc or POD.SERVICE.NAMESPACE.svc, or remove --port-forward")
	}
	var errs []error
	for _, name := range names {
		n, err := f.namespace(ctx, name.namespace)
		if err != nil && !errors.Is(err, errForbidden) {
			return nil, err
		}
		var targets []target
		if err == nil {
			targets, err = n.objects().find(name, int(port))
		}
		if err == nil {
			return targets, nil
		}
		errs = append(errs, err)
	}
	return nil, explain(host, errs)
}

// readings returns the ways to read a host name or an IP address. An address is looked up in every namespace that is in use.
func (f *Forwarder) readings(host string) []name {
	address, err := netip.ParseAddr(host)
	switch {
	case err != nil:
		return parseName(host, f.config.Namespace)
	case address.IsLoopback() || address.IsUnspecified():
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	names := []name{{namespace: f.config.Namespace, address: address}}
	for _, namespace := range slices.Sorted(maps.Keys(f.namespaces)) {
		if namespace != f.config.Namespace {
			names = append(names, name{namespace: namespace, address: address})
		}
	}
	return names
}

// explain returns the error for a host, given the error of each of its readings. A reading whose Service exists explains it best.
func explain(host string, errs []error) error {
	var forbidden error
	var reasons string
	for _, err := range errs {
		switch {
		case errors.Is(err, errForbidden):
			forbidden = cmp.Or(forbidden, err)
		case !errors.Is(err, errNotFound):
			return err
		case reasons == "":
			reasons = err.Error()
		default:
			reasons += ", and " + err.Error()
		}
	}
	if reasons == "" {
		return fmt.Errorf("look up %s in the Kubernetes cluster: %w", host, forbidden)
	}
	err := problem.Next(fmt.Errorf("%s is not in the Kubernetes cluster: %s", host, reasons),
		"Check the name, --namespace and --context. For a server outside the cluster, remove --port-forward")
	return errors.Join(classify(errNotFound, err), forbidden)
}

// objects are the Services and pods of a namespace at one moment, sorted by name.
type objects struct {
	services []service
	pods     []pod
}

// find returns the targets of a name in the namespace. It returns at least one, or an error.
func (o objects) find(n name, port int) ([]target, error) {
	i := slices.IndexFunc(o.services, func(s service) bool {
		return s.name() == n.service || n.address.IsValid() && slices.Contains(s.Spec.ClusterIPs, n.address.String())
	})
	switch {
	case i >= 0:
		return o.findInService(o.services[i], n, port)
	case n.service != "":
		return nil, classify(errNotFound, fmt.Errorf("namespace %s has no Service %s", n.namespace, n.service))
	}
	pods := filter(o.pods, func(p pod) bool { return p.hasAddress(n.address) })
	if len(pods) == 0 {
		return nil, classify(errNotFound, fmt.Errorf("no pod in namespace %s has the address %s", n.namespace, n.address))
	}
	return targetsOf(n.namespace, pods, func(pod) int { return port }), nil
}

// findInService is find for a name of the Service or of one of its pods.
func (o objects) findInService(s service, n name, port int) ([]target, error) {
	description := fmt.Sprintf("Service %s in namespace %s", s.name(), n.namespace)
	if len(s.Spec.Selector) == 0 {
		return nil, problem.Next(fmt.Errorf("%s has no selector, so it does not lead to pods", description),
			"Specify a Service that selects the etcd pods, or remove --port-forward")
	}
	selected := filter(o.pods, s.selects)
	pods := filter(selected, s.publishes)
	portOf := func(pod) int { return port } // DNS returns the pods' own addresses, so nothing maps the port
	wanted := "ready pod"
	switch {
	case n.host != "":
		pods = filter(pods, func(p pod) bool { return s.calls(p, n.host) })
		wanted += " with the hostname " + n.host
	case !s.isHeadless():
		i := slices.IndexFunc(s.Spec.Ports, func(p servicePort) bool { return p.Port == port && p.Protocol == "TCP" })
		if i < 0 {
			return nil, problem.Next(fmt.Errorf("%s has no TCP port %d", description, port), "Specify the Service's port for etcd's clients")
		}
		portOf = s.Spec.Ports[i].on
		if len(pods) == 0 { // kube-proxy then falls back to the pods that are being deleted (pkg/proxy/topology.go)
			pods = filter(selected, pod.isServing)
		}
	}
	targets := targetsOf(n.namespace, pods, portOf)
	if len(targets) == 0 {
		return nil, problem.Next(fmt.Errorf("%w: %s has no %s", errNoPod, description, wanted), "Wait until the cluster has quorum")
	}
	return targets, nil
}

// targetsOf returns a target for each pod whose port is not 0.
func targetsOf(namespace string, pods []pod, portOf func(pod) int) (targets []target) {
	for _, p := range pods {
		if port := portOf(p); port != 0 {
			targets = append(targets, target{namespace: namespace, pod: p.name(), uid: p.Metadata.UID, port: port})
		}
	}
	return targets
}

func filter(pods []pod, keep func(pod) bool) []pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p pod) bool { return !keep(p) })
}
