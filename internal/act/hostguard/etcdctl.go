package hostguard

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const (
	endpointsVariable = "ETCDCTL_ENDPOINTS"
	defaultEndpoint   = "127.0.0.1:2379" // etcdctl/ctlv3/ctl.go
)

// checkEtcdctl refuses an etcdctl that would contact a server that the test has not started.
func (r Rule) checkEtcdctl(c command) *Refusal {
	args := c.args[1:]
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	operands := etcdctlOperands(args)
	if isOffline(operands, args) {
		return nil
	}
	if flagValues(args, "--discovery-srv", "-d", "-D") != "" || c.getenv("ETCDCTL_DISCOVERY_SRV") != "" {
		return &Refusal{Finding: "runs etcdctl with DNS discovery, which cannot find the test cluster"}
	}
	// The other names are those of the v2 API, which etcdctl has until 3.5 (etcdctl/ctlv2/command/util.go).
	endpoints := cmp.Or(flagValues(args, "--endpoints", "--endpoint", "--peers", "-C"), c.getenv(endpointsVariable))
	if endpoints == "" && c.getenv("ETCDCTL_API") == "2" {
		endpoints = cmp.Or(c.getenv("ETCDCTL_ENDPOINT"), c.getenv("ETCDCTL_PEERS"))
	}
	if endpoints == "" && !slices.Contains(args, unknown) { // a variable may hold the flag
		endpoints = defaultEndpoint
	}
	if operands[0] == "make-mirror" {
		endpoints += "," + strings.Join(operands[1:], ",")
	}
	for endpoint := range strings.SplitSeq(endpoints, ",") {
		address := addressOf(endpoint)
		if reason := r.whyForeign(address); reason != "" {
			return &Refusal{Finding: "runs etcdctl against " + shell.Escape(address) + ", which " + reason}
		}
	}
	return nil
}

// etcdctlOperands returns the subcommands and their operands. Like cobra, it assumes that a flag has a value unless it is a known switch.
func etcdctlOperands(args []string) (operands []string) {
	switches := []string{
		"--debug", "--hex", "--insecure-transport", "--insecure-discovery", "--insecure-skip-tls-verify", "--no-sync",
		"--no-dest-prefix", "--dest-insecure-transport", "--skip-hash-check",
	}
	for i := 0; i < len(args); i++ {
		isShortWithValue := !strings.HasPrefix(args[i], "--") && len(args[i]) > len("-w")
		switch arg := args[i]; {
		case !strings.HasPrefix(arg, "-"):
			operands = append(operands, arg)
		case !strings.Contains(arg, "=") && !isShortWithValue && !slices.Contains(switches, arg):
			i++
		}
	}
	return operands
}

// isOffline reports whether etcdctl contacts no server.
func isOffline(operands, args []string) bool {
	if len(operands) == 0 || slices.Contains(args, "--help") || slices.Contains(args, "-h") {
		return true
	}
	switch operands[0] {
	case "version", "help", "options", "completion", "migrate", "backup":
		return true
	case "snapshot":
		return len(operands) == 1 || operands[1] == "restore" || operands[1] == "status"
	case "defrag":
		return flagValues(args, "--data-dir") != ""
	}
	return false
}

// flagValues returns all values of the flags, separated by commas.
func flagValues(args []string, flags ...string) string {
	var values []string
	for i, arg := range args {
		name, value, hasValue := strings.Cut(arg, "=")
		switch {
		case !slices.Contains(flags, name):
		case hasValue:
			values = append(values, value)
		case i+1 < len(args):
			values = append(values, args[i+1])
		}
	}
	return strings.Join(values, ",")
}

// addressOf returns an endpoint as HOST:PORT or as unix:PATH (client/v3/internal/endpoint).
func addressOf(endpoint string) string {
	endpoint = strings.Trim(endpoint, " \"")
	if scheme, path, _ := strings.Cut(endpoint, ":"); scheme == "unix" || scheme == "unixs" {
		return "unix:" + strings.TrimPrefix(path, "//")
	}
	if parsed, err := url.Parse(endpoint); err == nil && parsed.Host != "" && !hasUnknown(endpoint) {
		return parsed.Host
	}
	return endpoint[strings.LastIndex(endpoint, "@")+1:] // without a password
}

// whyForeign says why an address does not belong to the test, or returns "". A script may start a server of its own on loopback.
func (r Rule) whyForeign(address string) string {
	const older = "was listening before the test began"
	isOwn := slices.ContainsFunc(r.Endpoints, func(endpoint string) bool { return addressOf(endpoint) == address })
	if address == "" || isOwn || hasUnknown(address) {
		return ""
	}
	if path, isSocket := strings.CutPrefix(address, "unix:"); isSocket {
		if info, err := os.Stat(path); strings.HasPrefix(path, "@") || err == nil && info.ModTime().Before(r.Began) {
			return older
		}
		return ""
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	ip, _ := netip.ParseAddr(host) // invalid for a name
	ip = ip.Unmap()
	isAnyLocal := host == "" || strings.EqualFold(host, "localhost") || ip.IsUnspecified()
	number, _ := strconv.Atoi(port) // nothing listens on 0
	switch {
	case !isAnyLocal && !ip.IsLoopback():
		return "is neither in the test cluster nor on loopback"
	case r.ListeningUnknown:
		return "is not in the test cluster, and may have been listening before the test began"
	case slices.ContainsFunc(r.Listening, func(l netip.AddrPort) bool {
		at := l.Addr().Unmap()
		accepts := at == ip || at.IsUnspecified() || isAnyLocal && at.IsLoopback()
		return accepts && int(l.Port()) == number
	}):
		return older
	}
	return ""
}
