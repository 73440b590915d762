package kubeclient

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/url"
	"os"
	"strings"
)

// identity is a transport that proves who sends a request.
type identity struct {
	User
	cluster Cluster
	next    *http.Transport
	plugin  credentials
}

// RoundTrip implements http.RoundTripper.
func (i *identity) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	token, err := i.token(request.Context()) //nolint:contextcheck // a plugin runs to its end
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	} else if i.Username != "" {
		request.SetBasicAuth(i.Username, i.Password)
	}
	if i.Impersonate != "" {
		request.Header.Set("Impersonate-User", i.Impersonate)
		request.Header["Impersonate-Group"] = i.ImpersonateGroups
		if i.ImpersonateUID != "" {
			request.Header.Set("Impersonate-Uid", i.ImpersonateUID)
		}
		for name, values := range i.ImpersonateExtra {
			request.Header["Impersonate-Extra-"+url.QueryEscape(name)] = values
		}
	}
	answer, err := i.next.RoundTrip(request)
	if err == nil && answer.StatusCode == http.StatusUnauthorized {
		i.plugin.forget()
		i.next.CloseIdleConnections() // they may have its certificate
	}
	return answer, err
}

// token returns the token to send; empty for none. One in a file is replaced there before it expires.
func (i *identity) token(ctx context.Context) (string, error) {
	if i.TokenFile != "" {
		text, err := os.ReadFile(i.TokenFile)
		return strings.TrimSpace(string(text)), err
	}
	if i.Token != "" || !i.asksPlugin() {
		return i.Token, nil
	}
	given, err := i.plugin.ask(ctx, i.Exec, i.cluster)
	return given.Token, err
}

// asksPlugin reports whether a plugin gives the credentials, which it does only if there are no others.
func (i *identity) asksPlugin() bool {
	return i.Exec != nil && i.Token+i.TokenFile+i.Username+i.ClientCertificate == "" && len(i.ClientCertificateData) == 0
}

// certificate returns that of the client; an empty one for none.
func (i *identity) certificate(asked *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	public, err := content(i.ClientCertificateData, i.ClientCertificate)
	if err != nil {
		return nil, err
	}
	private, err := content(i.ClientKeyData, i.ClientKey)
	if err != nil {
		return nil, err
	}
	if i.asksPlugin() {
		given, err := i.plugin.ask(asked.Context(), i.Exec, i.cluster)
		if err != nil {
			return nil, err
		}
		public, private = []byte(given.ClientCertificateData), []byte(given.ClientKeyData)
	}
	if len(public) == 0 {
		return &tls.Certificate{}, nil
	}
	pair, err := tls.X509KeyPair(public, private)
	return &pair, err
}
