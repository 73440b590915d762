package kubeclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"golang.org/x/term"
)

// plugin is a command that prints credentials (https://kubernetes.io/docs/reference/config-api/client-authentication.v1/).
type plugin struct {
	APIVersion         string
	Command            string
	InstallHint        string
	InteractiveMode    string
	Args               []string
	Env                []struct{ Name, Value string }
	ProvideClusterInfo bool
}

// credential is the status field of a plugin's output.
type credential struct {
	Token                 string
	ClientCertificateData string
	ClientKeyData         string
	ExpirationTimestamp   time.Time // zero if the credential does not expire
}

func (c *credential) isEmpty() bool { return c.Token == "" && c.ClientCertificateData == "" }

func (c *credential) isExpired() bool {
	return !c.ExpirationTimestamp.IsZero() && !time.Now().Before(c.ExpirationTimestamp)
}

// credentialCache caches a plugin's credential until it expires. The zero value is an empty cache.
type credentialCache struct {
	mu   sync.Mutex // also held while the plugin runs, because the plugin may prompt the user
	last *credential
}

// forget discards the cached credential, for example after the server has rejected it.
func (c *credentialCache) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = nil
}

// get returns the cached credential, or runs the plugin if there is no valid one.
func (c *credentialCache) get(ctx context.Context, p *plugin, cluster Cluster) (credential, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last != nil && !c.last.isExpired() {
		return *c.last, nil
	}
	cred, err := p.run(ctx, cluster)
	if err != nil {
		return cred, fmt.Errorf("get credentials from %s: %w", p.Command, err)
	}
	c.last = &cred
	return cred, nil
}

// run runs the plugin and returns the credential that it prints.
//
// It deliberately ignores the cancellation of ctx and lets the plugin finish, because a browser login can take longer than the connection
// timeout. That applies even without a terminal. With a terminal, the user may also be typing a password.
func (p *plugin) run(ctx context.Context, cluster Cluster) (cred credential, err error) {
	interactive := p.InteractiveMode != "Never" && term.IsTerminal(int(os.Stdin.Fd()))
	spec := map[string]any{"interactive": interactive}
	if p.ProvideClusterInfo {
		spec["cluster"] = cluster.pluginInfo()
	}
	info, err := json.Marshal(map[string]any{"apiVersion": p.APIVersion, "kind": "ExecCredential", "spec": spec})
	if err != nil {
		return cred, err
	}
	command := exec.CommandContext(context.WithoutCancel(ctx), p.Command, p.Args...)
	command.Env = os.Environ()
	for _, variable := range p.Env {
		command.Env = append(command.Env, variable.Name+"="+variable.Value)
	}
	command.Env = append(command.Env, "KUBERNETES_EXEC_INFO="+string(info))
	command.Stderr = os.Stderr
	if interactive {
		command.Stdin = os.Stdin
	}
	output, err := command.Output()
	if errors.Is(err, exec.ErrNotFound) && p.InstallHint != "" {
		err = fmt.Errorf("%w; %s", err, p.InstallHint)
	}
	if err != nil {
		return cred, err
	}
	var response struct{ Status *credential }
	if err := json.Unmarshal(output, &response); err != nil {
		return cred, err
	}
	if response.Status == nil || response.Status.isEmpty() {
		return cred, errors.New("the plugin printed no credentials")
	}
	return *response.Status, nil
}

// pluginInfo returns the cluster information that is passed to a plugin.
func (c Cluster) pluginInfo() map[string]any {
	info := map[string]any{
		"server":                     c.Server,
		"tls-server-name":            c.TLSServerName,
		"insecure-skip-tls-verify":   c.InsecureSkipTLSVerify,
		"certificate-authority-data": c.CertificateAuthorityData,
		"proxy-url":                  c.ProxyURL,
	}
	for _, ext := range c.Extensions {
		if ext.Name == "client.authentication.k8s.io/exec" {
			info["config"] = ext.Extension
		}
	}
	return info
}
