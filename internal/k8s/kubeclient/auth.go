package kubeclient

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/url"
	"os"
	"strings"
)

// authTransport is an http.RoundTripper that adds the user's credentials to each request.
type authTransport struct {
	User
	cluster Cluster
	next    *http.Transport
	cache   credentialCache
}

// RoundTrip implements http.RoundTripper.
func (t *authTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	token, err := t.token(request.Context()) //nolint:contextcheck // a plugin always runs to completion
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	} else if t.Username != "" {
		request.SetBasicAuth(t.Username, t.Password)
	}
	if t.Impersonate != "" {
		request.Header.Set("Impersonate-User", t.Impersonate)
		request.Header["Impersonate-Group"] = t.ImpersonateGroups
		if t.ImpersonateUID != "" {
			request.Header.Set("Impersonate-Uid", t.ImpersonateUID)
		}
		for name, values := range t.ImpersonateExtra {
			request.Header["Impersonate-Extra-"+url.QueryEscape(name)] = values
		}
	}
	response, err := t.next.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusUnauthorized {
		t.cache.forget()
		t.next.CloseIdleConnections() // idle connections may use the rejected certificate
	}
	return response, err
}

// token returns the bearer token, or "" if there is none. A token file is read every time, because it is rotated before it expires.
func (t *authTransport) token(ctx context.Context) (string, error) {
	if t.TokenFile != "" {
		text, err := os.ReadFile(t.TokenFile)
		return strings.TrimSpace(string(text)), err
	}
	if t.Token != "" || !t.usesPlugin() {
		return t.Token, nil
	}
	cred, err := t.cache.get(ctx, t.Exec, t.cluster)
	return cred.Token, err
}

// usesPlugin reports whether the credentials come from an exec plugin, which is the case only if no others are configured.
func (t *authTransport) usesPlugin() bool {
	hasToken := t.Token != "" || t.TokenFile != ""
	hasCertificate := t.ClientCertificate != "" || len(t.ClientCertificateData) > 0
	return t.Exec != nil && !hasToken && !hasCertificate && t.Username == ""
}

// certificate returns the client certificate, which is empty if none is configured.
func (t *authTransport) certificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	certPEM, err := dataOrFile(t.ClientCertificateData, t.ClientCertificate)
	if err != nil {
		return nil, err
	}
	keyPEM, err := dataOrFile(t.ClientKeyData, t.ClientKey)
	if err != nil {
		return nil, err
	}
	if t.usesPlugin() {
		cred, err := t.cache.get(request.Context(), t.Exec, t.cluster)
		if err != nil {
			return nil, err
		}
		certPEM = []byte(cred.ClientCertificateData)
		keyPEM = []byte(cred.ClientKeyData)
	}
	if len(certPEM) == 0 {
		return &tls.Certificate{}, nil
	}
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	return &pair, err
}
