package diagnose

import (
	"crypto/tls"
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

func TestDoubtfulCertificateIsBlamedOnlyAtAListedURL(t *testing.T) {
	const advertised = "https://192.0.2.1:2380"
	rejectedAt := func(url string) func(*Facts) {
		return func(f *Facts) {
			f.run(false, nil, 1)
			f.Host.PeerURLs = []string{advertised}
			f.Host.Problems = []node.Problem{{Kind: node.ProblemCertificate, Text: "The other members may reject peer.crt"}}
			f.Responses[url] = probe.Response{Err: &tls.CertificateVerificationError{Err: errors.New("wrong host")}}
		}
	}
	expectDiagnoses(t, map[string]outage{
		"at a URL that no member dials": {rejectedAt(advertised), MembersDown, "m2 and m3 do not respond", "peer.crt"},
		"at the URL in the member list": {rejectedAt(entry(1).PeerURLs[0]), Certificates, "peer.crt", ""},
	})
}
