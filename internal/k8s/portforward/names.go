package portforward

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// name is one way to read a host name. It has either a service or an address.
type name struct {
	namespace string
	service   string
	host      string     // a pod of the Service; empty for the Service itself
	address   netip.Addr // a pod's or a Service's IP address
}

// label matches the name of a namespace, a Service or a host.
var label = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// parseName returns the readings of a host name, in the order in which a pod in the namespace would try them. It returns none if the name
// cannot be in a cluster. The API does not reveal the cluster's domain, so any domain may follow "svc" or "pod".
func parseName(host, namespace string) []name {
	labels := strings.Split(strings.TrimSuffix(strings.ToLower(host), "."), ".")
	if host == "localhost" || slices.ContainsFunc(labels, func(l string) bool { return !label.MatchString(l) }) {
		return nil
	}
	switch {
	case len(labels) > 3 && labels[3] == "svc":
		return []name{{host: labels[0], service: labels[1], namespace: labels[2]}}
	case len(labels) > 2 && labels[2] == "svc":
		return []name{{service: labels[0], namespace: labels[1]}}
	case len(labels) > 2 && labels[2] == "pod" && parseDashed(labels[0]).IsValid():
		return []name{{address: parseDashed(labels[0]), namespace: labels[1]}}
	case len(labels) == 3:
		return []name{{host: labels[0], service: labels[1], namespace: labels[2]}}
	case len(labels) == 2:
		return []name{{host: labels[0], service: labels[1], namespace: namespace}, {service: labels[0], namespace: labels[1]}}
	case len(labels) == 1:
		return []name{{service: labels[0], namespace: namespace}}
	}
	return nil
}

// parseDashed returns the IP address in a label such as 10-0-0-1 or fd00--1, or the zero value.
func parseDashed(text string) netip.Addr {
	for _, separator := range []string{".", ":"} {
		if address, err := netip.ParseAddr(strings.ReplaceAll(text, "-", separator)); err == nil {
			return address
		}
	}
	return netip.Addr{}
}
