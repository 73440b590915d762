package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Problem is a reason why etcd will not, or might not, serve the member's data.
type Problem struct {
	Kind ProblemKind
	// Certain is false if etcd may work nevertheless.
	Certain bool
	// Text names the setting, the file that holds it, and the fix.
	Text string
	// Renew is the argument with which `kubeadm certs renew` fixes the problem, if there is one.
	Renew string
	// Fix holds the shell commands that fix the problem, if there are any. They can be run repeatedly.
	Fix []string
}

// ProblemKind is the subject of a Problem.
type ProblemKind string

// The subjects of problems.
const (
	ProblemDirectory   ProblemKind = "directory"
	ProblemOwner       ProblemKind = "owner"
	ProblemName        ProblemKind = "name"
	ProblemAddress     ProblemKind = "address"
	ProblemFlag        ProblemKind = "flag"
	ProblemCertificate ProblemKind = "certificate"
	ProblemUnit        ProblemKind = "unit"
	ProblemForceNew    ProblemKind = "force-new-cluster"
	ProblemVersion     ProblemKind = "version"
	// ProblemClient concerns the certificate with which kube-apiserver connects to etcd. etcd itself works without it.
	ProblemClient ProblemKind = "client"
)

// problems collects the results of the checks.
type problems []Problem

func (p *problems) add(kind ProblemKind, certain bool, format string, args ...any) {
	*p = append(*p, Problem{Kind: kind, Certain: certain, Text: fmt.Sprintf(format, args...)})
}

// Expected describes the member that etcd must start as.
type Expected struct {
	Name     string
	PeerURLs []string
	// HasPeers is false in a cluster of one member.
	HasPeers bool
	// DatabaseBytes is the size of the data, and Version that of etcd. Each is the zero value if it is unknown.
	DatabaseBytes int64
	Version       string
}

// Check compares the settings with which etcd starts with the member that it must start as. It changes nothing.
func (m Member) Check(ctx context.Context, want Expected) []Problem {
	var p problems
	m.checkOtherUnits(&p, want)
	m.checkOwner(&p)
	s := m.Startup
	if s == nil {
		return p
	}
	p = append(p, m.CheckMembership(want.HasPeers)...)
	s.checkQuota(&p, want.DatabaseBytes)
	if len(s.shadowed) > 0 && s.IsComplete() && (want.Version == "" || etcdversion.RejectsShadowedVariables(want.Version)) {
		p.add(ProblemFlag, want.Version != "", "etcd exits if a setting is both a flag and a variable. Remove the flag or the variable: %s",
			strings.Join(s.shadowed, ", "))
	}
	if s.Unit != nil {
		m.checkUnit(ctx, &p, want)
	}
	m.checkCertificates(&p, want, time.Now())
	m.checkAPIServerClient(&p, time.Now())
	return p
}

// CheckMembership is the part of Check that detects a setting with which etcd would change the member list in its data.
func (m Member) CheckMembership(hasPeers bool) []Problem {
	var p problems
	if s := m.Startup; s != nil && s.isOn(flagForceNew) {
		p.add(ProblemForceNew, hasPeers && (s.Unit == nil || s.IsComplete()), "%s makes etcd remove all other members from the cluster "+
			"whenever it starts. Remove that setting", s.origin(flagForceNew))
	}
	return p
}

// defaultQuota is etcd's default for --quota-backend-bytes. A negative value disables the quota.
const defaultQuota = 2 << 30

func (s *Startup) checkQuota(p *problems, size int64) {
	quota, _ := strconv.ParseInt(s.values[flagQuota], 0, 64)
	if quota == 0 && s.IsComplete() {
		quota = defaultQuota
	}
	if quota > 0 && size >= quota {
		p.add(ProblemFlag, false, "The database has %s, but the quota is %s (%s), so etcd will raise a NOSPACE alarm and reject writes. "+
			"Raise the quota, or compact and defragment the cluster", humanize.IBytes(uint64(size)), humanize.IBytes(uint64(quota)),
			s.origin(flagQuota))
	}
}

// checkUnit makes the comparisons that Discover makes for a manifest. A unit's settings can be overridden, so they may differ.
func (m Member) checkUnit(ctx context.Context, p *problems, want Expected) {
	s := m.Startup
	if s.Unit.err != nil {
		p.add(ProblemUnit, false, "%v", s.Unit.err)
		return
	}
	if s.Unit.properties.get("NeedDaemonReload") == "yes" {
		p.add(ProblemUnit, false, "The files of %s have changed since systemd loaded them, so its earlier settings were checked. "+
			"Run `systemctl daemon-reload` first", s.Source)
	}
	if name := s.values[flagName]; name != "" && name != want.Name {
		p.add(ProblemName, s.IsComplete() && (s.origins[flagName] != "" || !m.typedDataDir), "%s starts the member %s (%s), but the "+
			"data would be restored for %s. Correct that setting or --name. If you mean a different etcd, specify its --data-dir",
			s.Source, shell.Quote(name), s.origin(flagName), shell.Quote(want.Name))
	}
	if !s.IsComplete() {
		return
	}
	for _, flag := range []string{flagListenPeer, flagListenClient} {
		for _, listen := range splitURLs(s.values[flag]) {
			if parsed, err := url.Parse(listen); err == nil && cannotBind(ctx, parsed.Hostname()) {
				p.add(ProblemAddress, true, "etcd cannot listen on %s (%s), because this host does not have that address. Correct that setting",
					listen, s.origin(flag))
			}
		}
	}
	m.checkPeerURLs(ctx, p, want)
}

// checkPeerURLs checks that the other members will reach this one. Once etcd has data, it uses the peer URLs in the member list and
// ignores its advertised ones. A port forwarding can explain a different listener, but then the advertised URLs are the member list's.
func (m Member) checkPeerURLs(ctx context.Context, p *problems, want Expected) {
	s := m.Startup
	planned := strings.Join(want.PeerURLs, ",")
	advertises := SamePeerURLs(ctx, splitURLs(s.values[flagPeerURLs]), want.PeerURLs)
	listens := slices.ContainsFunc(want.PeerURLs, func(peerURL string) bool {
		return slices.ContainsFunc(splitURLs(s.values[flagListenPeer]), func(listen string) bool {
			return receives(ctx, listen, peerURL, advertises)
		})
	})
	const remedy = "Correct that setting or, if the addresses have changed since the backup, specify every member with --member NAME=PEER-URL"
	switch {
	case !advertises:
		p.add(ProblemAddress, !listens && (want.HasPeers || !m.typedDataDir), "The member's peer URL is %s (%s), but the member list has %s. %s",
			s.values[flagPeerURLs], s.origin(flagPeerURLs), planned, remedy)
	case !listens && want.HasPeers:
		p.add(ProblemAddress, false, "etcd listens for peers on %s (%s), so the other members might not reach it at %s. %s",
			s.values[flagListenPeer], s.origin(flagListenPeer), planned, remedy)
	}
}

// receives reports whether a listener gets the connections to a peer URL. isThisHost is set if that URL is known to lead to this host.
func receives(ctx context.Context, listenURL, peerURL string, isThisHost bool) bool {
	listen, listenErr := url.Parse(listenURL)
	peer, peerErr := url.Parse(peerURL)
	if listenErr != nil || peerErr != nil || listen.Scheme != peer.Scheme || listen.Port() != peer.Port() {
		return false
	}
	isWildcard := listen.Hostname() == "" || net.ParseIP(listen.Hostname()).IsUnspecified()
	if isWildcard && isThisHost || listen.Hostname() == peer.Hostname() {
		return true
	}
	listening := resolve(ctx, listen.Hostname())
	return slices.ContainsFunc(resolve(ctx, peer.Hostname()), func(address string) bool {
		return isWildcard && isLocalAddress(address) || slices.Contains(listening, address)
	})
}

// resolve returns the addresses of a host, or none if it cannot be resolved.
func resolve(ctx context.Context, name string) []string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	addresses, _ := net.DefaultResolver.LookupHost(ctx, name)
	return addresses
}

// cannotBind reports whether name is an IP address on which no process on this host can listen.
func cannotBind(ctx context.Context, name string) bool {
	if net.ParseIP(name) == nil || isLocalAddress(name) {
		return false
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(name, "0"))
	if err == nil {
		_ = listener.Close() // it has accepted nothing
	}
	return errors.Is(err, syscall.EADDRNOTAVAIL)
}

// LacksAddress reports whether this host certainly has none of the addresses to which the URLs lead.
func LacksAddress(ctx context.Context, urls []string) bool {
	return len(urls) > 0 && !slices.ContainsFunc(urls, func(text string) bool {
		parsed, err := url.Parse(text)
		if err != nil {
			return true
		}
		addresses := resolve(ctx, parsed.Hostname())
		return len(addresses) == 0 || slices.ContainsFunc(addresses, func(address string) bool { return !cannotBind(ctx, address) })
	})
}

// checkOtherUnits detects a unit that would start the same member on a different data directory. A second etcd on the same host has its
// own peer URL.
func (m Member) checkOtherUnits(p *problems, want Expected) {
	for _, unit := range m.otherUnits {
		if m.Startup != nil && m.Startup.Unit != nil || !unit.IsComplete() || m.DataDir == "" {
			continue
		}
		sameURL := slices.ContainsFunc(splitURLs(unit.values[flagPeerURLs]), func(url string) bool { return slices.Contains(want.PeerURLs, url) })
		if sameName := unit.values[flagName] == want.Name; sameURL || sameName {
			certain := sameURL && (sameName || unit.Unit.isInUse())
			p.add(ProblemDirectory, certain, "%s starts the member %s on %s (%s), so it would not use data in %s. Specify "+
				"--data-dir %[3]s, or change that setting first. If that unit will not run the restored member, add --unit %[6]s",
				unit.Source, shell.Quote(unit.values[flagName]), shell.Path(unit.values[flagDataDir]), unit.origin(flagDataDir),
				shell.Path(m.DataDir), NoUnit)
		}
	}
}

// Unchecked says what Check could not examine, and why. It returns "" if Check had all of etcd's settings.
func (m Member) Unchecked() string {
	const all = "data directory, user, addresses, flags and certificates"
	switch s := m.Startup; {
	case s != nil && s.Unit != nil && s.Unit.wrapper != "":
		return fmt.Sprintf("%s runs etcd through %s, so its data directory, user, addresses and certificates were not checked",
			s.Source, s.Unit.wrapper)
	case s != nil && len(s.suppliedTLS) > 0:
		return "systemd supplies TLS files when it starts " + s.Source + ", so they were not checked"
	case s.IsComplete() && s.Kind != FromConfigFile:
		return ""
	case s != nil:
		return "only " + s.Source + " could be checked, but not etcd's user or whether etcd starts with these settings"
	case m.unitsErr != nil:
		return fmt.Sprintf("systemd could not be asked (%v), so etcd's %s were not checked", m.unitsErr, all)
	}
	return "no static pod or systemd unit is known to use this data directory, so etcd's " + all + " were not checked"
}
