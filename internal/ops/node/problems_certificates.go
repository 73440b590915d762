package node

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// certificateCheck examines the TLS files of one member.
type certificateCheck struct {
	Member
	now      time.Time
	problems *problems
	reported map[string]bool // by path without extension, because a certificate and its key are replaced together
}

// checkCertificates checks the files of each listener that uses TLS.
func (m Member) checkCertificates(p *problems, want Expected, now time.Time) {
	c := certificateCheck{Member: m, now: now, problems: p, reported: map[string]bool{}}
	values := m.Startup.values
	before := len(*p)
	if strings.Contains(values[flagListenClient]+values[flagClientURLs], "https://") {
		c.checkFiles("", true)
	}
	if m.hasPeerTLS(want.PeerURLs) {
		c.checkFiles(peerPrefix, want.HasPeers)
	}
	// etcd itself does not need kubeadm's client certificate, so it is only worth mentioning along with the others.
	healthCheck := filepath.Join(filepath.Dir(values[flagCA]), "healthcheck-client.crt")
	if len(*p) > before && c.kubeadmName(healthCheck) != "" {
		if fault := c.examine(healthCheck, true, false); fault != nil {
			p.add(ProblemCertificate, false, "%s %s", shell.Path(healthCheck), fault.text)
			(*p)[len(*p)-1].Renew = fault.renew
		}
	}
}

func (m Member) hasPeerTLS(peerURLs []string) bool {
	return strings.Contains(m.Startup.values[flagListenPeer]+strings.Join(peerURLs, ","), "https://")
}

// checkAPIServerClient detects that kubeadm's certificate for kube-apiserver has expired, which it does together with etcd's own.
func (m Member) checkAPIServerClient(p *problems, now time.Time) {
	const name = "apiserver-etcd-client"
	if m.Manifest == "" {
		return
	}
	pki := filepath.Join(m.host.root, "etc/kubernetes/pki")
	if dir := filepath.Dir(m.Startup.values[flagCA]); filepath.Base(dir) == "etcd" {
		pki = filepath.Dir(dir)
	}
	path := filepath.Join(pki, name+".crt")
	text, _ := bounded.ReadFile(path, bounded.Text) // a node that runs only etcd has none
	if chain := parseCertificates(text); len(chain) > 0 && now.After(chain[0].NotAfter) {
		*p = append(*p, Problem{
			Kind: ProblemClient,
			Text: fmt.Sprintf("%s expired at %s, so kube-apiserver cannot connect to etcd. Run `kubeadm certs renew %s`, and restart "+
				"kube-apiserver", shell.Path(path), chain[0].NotAfter.UTC().Format(time.RFC3339), name),
			Renew: name,
			Fix:   []string{"kubeadm certs renew " + name},
		})
	}
}

// checkFiles checks the CA, certificate and key with the given flag prefix, and reports whether they are fine. isPresented is false if
// nothing will ever verify the certificate.
func (c certificateCheck) checkFiles(prefix string, isPresented bool) (ok bool) {
	values := c.Startup.values
	ok = values[prefix+flagCert] != ""
	for _, flag := range []string{flagCA, flagCert, flagKey, flagOutgoingCert, flagOutgoingKey} {
		path := values[prefix+flag]
		if path == "" {
			continue
		}
		fault := c.examine(path, flag != flagKey && flag != flagOutgoingKey, isPresented)
		ok = ok && fault == nil
		if stem := strings.TrimSuffix(path, filepath.Ext(path)); fault != nil && !c.reported[stem] {
			c.reported[stem] = true
			c.problems.add(ProblemCertificate, fault.certain, "%s (%s) %s", shell.Path(path), c.Startup.origin(prefix+flag), fault.text)
			(*c.problems)[len(*c.problems)-1].Renew = fault.renew
		}
	}
	if _, err := tls.LoadX509KeyPair(values[prefix+flagCert], values[prefix+flagKey]); ok && err != nil {
		c.problems.add(ProblemCertificate, true, "%s (%s) cannot be used with the certificate %s: %v. Replace both files",
			shell.Path(values[prefix+flagKey]), c.Startup.origin(prefix+flagKey), shell.Path(values[prefix+flagCert]), err)
		return false
	}
	return ok
}

// fileFault is what is wrong with a TLS file.
type fileFault struct {
	text    string // completes a sentence that starts with the file's name, and includes the remedy
	certain bool
	renew   string // see Problem.Renew
}

// examine returns the fault of a file, or nil. isPresented is false if nothing verifies the certificate in it.
func (c certificateCheck) examine(path string, isCertificate, isPresented bool) *fileFault {
	text, err := bounded.ReadFile(path, bounded.Text)
	name := c.kubeadmName(path)
	// In a container, this process may not see the files that etcd sees.
	seesSameFiles := c.Pods != nil || c.Startup.Unit != nil
	switch account := c.Account(); {
	case errors.Is(err, fs.ErrNotExist) && name != "":
		return &fileFault{certain: seesSameFiles, text: fmt.Sprintf("is missing. To create it, remove what is left of the certificate and "+
			"its key, and run `kubeadm init phase certs %s` with the cluster's --config", name)}
	case errors.Is(err, fs.ErrNotExist):
		return &fileFault{certain: seesSameFiles, text: "is missing. Put the file back, or correct that setting"}
	case err != nil:
		return &fileFault{text: fmt.Sprintf("could not be checked: %v", errors.Unwrap(err))}
	case account != nil && (account.isDenied(path, canRead) || account.blockedAt(c.host.root, path) != ""):
		return &fileFault{certain: true, text: fmt.Sprintf("cannot be read by etcd's user %s. Correct the permissions of the file and its "+
			"directories", shell.Quote(account.Name))}
	case !isCertificate:
		return nil
	}
	const notCured = "A restore does not cure this. If the cluster is down only for this reason, it needs no restore"
	renew := "Renew the certificate"
	if name != "" {
		renew = fmt.Sprintf("Run `kubeadm certs renew %s`", name)
	}
	chain := parseCertificates(text)
	isCA := slices.Contains([]string{c.Startup.values[flagCA], c.Startup.values[peerPrefix+flagCA]}, path)
	switch {
	case len(chain) == 0:
		return &fileFault{certain: true, text: "contains no certificate. Replace the file"}
	case isCA && slices.ContainsFunc(chain, c.isValid), c.isValid(chain[0]): // a bundle may include a CA that is no longer used
		return nil
	case c.now.After(chain[0].NotAfter):
		return &fileFault{certain: isPresented, renew: name, text: fmt.Sprintf("expired at %s. %s, and restart etcd. %s",
			chain[0].NotAfter.UTC().Format(time.RFC3339), renew, notCured)}
	}
	return &fileFault{certain: isPresented, text: fmt.Sprintf("is not valid until %s. Check this host's clock. %s",
		chain[0].NotBefore.UTC().Format(time.RFC3339), notCured)}
}

func (c certificateCheck) isValid(certificate *x509.Certificate) bool {
	return !c.now.Before(certificate.NotBefore) && !c.now.After(certificate.NotAfter)
}

// kubeadmName returns kubeadm's name for a certificate or its key, or "" if kubeadm does not issue that file.
func (c certificateCheck) kubeadmName(path string) string {
	name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	isIssued := slices.Contains([]string{"server", "peer", "healthcheck-client"}, name)
	if c.Manifest == "" || filepath.Base(filepath.Dir(path)) != "etcd" || !isIssued {
		return ""
	}
	return "etcd-" + name
}

// CheckPeerIdentity checks that the other members can accept the peer certificate, if they trust the same CA as this one. peerURLs are the
// member's URLs in the member list, because the others do not dial the ones that it advertises. Files that Check objects to are skipped.
func (m Member) CheckPeerIdentity(peerURLs []string) []Problem {
	c := certificateCheck{Member: m, now: time.Now(), problems: new(problems), reported: map[string]bool{}}
	if m.Startup == nil || !m.hasPeerTLS(peerURLs) || !c.checkFiles(peerPrefix, true) {
		return nil
	}
	c.verifyPeerCertificate(peerURLs)
	return *c.problems
}

func (c certificateCheck) verifyPeerCertificate(peerURLs []string) {
	values := c.Startup.values
	path := values[peerPrefix+flagCert]
	text, _ := bounded.ReadFile(path, bounded.Text) // checkFiles has read it
	chain := parseCertificates(text)
	config, err := Certificates{CA: values[peerPrefix+flagCA]}.Config()
	if len(chain) == 0 || err != nil || slices.Contains(c.Startup.suppliedTLS, peerPrefix+flagCA) {
		return
	}
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: c.now}
	options.Roots = cmp.Or(config, &tls.Config{}).RootCAs
	for _, intermediate := range chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	for _, peerURL := range peerURLs {
		if parsed, parseErr := url.Parse(peerURL); parseErr == nil {
			options.DNSName = parsed.Hostname()
			if _, err = chain[0].Verify(options); err == nil {
				return
			}
		}
	}
	if err != nil {
		c.problems.add(ProblemCertificate, false, "The other members may reject %s (%s): %v. Issue a certificate for %s from the cluster's CA",
			shell.Path(path), c.Startup.origin(peerPrefix+flagCert), err, options.DNSName)
	}
}

func parseCertificates(text []byte) (chain []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			chain = append(chain, certificate)
		}
	}
	return chain
}
