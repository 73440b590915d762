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

// plugin is a program that prints credentials (https://kubernetes.io/docs/reference/config-api/client-authentication.v1/).
type plugin struct {
	APIVersion, Command, InstallHint, InteractiveMode string

	Args               []string
	Env                []struct{ Name, Value string }
	ProvideClusterInfo bool
}

// credential is what a plugin prints as status.
type credential struct {
	Token, ClientCertificateData, ClientKeyData string

	ExpirationTimestamp time.Time // zero for never
}

// credentials keeps what a plugin has printed until it expires. The zero value has nothing.
type credentials struct {
	mu   sync.Mutex // also held while the plugin runs, because it may ask the user
	last *credential
}

func (c *credentials) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = nil
}

func (c *credentials) ask(ctx context.Context, p *plugin, cluster Cluster) (credential, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last != nil && (c.last.ExpirationTimestamp.IsZero() || time.Now().Before(c.last.ExpirationTimestamp)) {
		return *c.last, nil
	}
	given, err := p.run(ctx, cluster)
	if err != nil {
		return given, fmt.Errorf("get credentials from %s: %w", p.Command, err)
	}
	c.last = &given
	return given, nil
}

// run runs the plugin to its end: somebody may be typing a password.
func (p *plugin) run(ctx context.Context, cluster Cluster) (given credential, err error) {
	interactive := p.InteractiveMode != "Never" && term.IsTerminal(int(os.Stdin.Fd()))
	spec := map[string]any{"interactive": interactive}
	if p.ProvideClusterInfo {
		spec["cluster"] = cluster.forPlugin()
	}
	info, err := json.Marshal(map[string]any{"apiVersion": p.APIVersion, "kind": "ExecCredential", "spec": spec})
	if err != nil {
		return given, err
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
	printed, err := command.Output()
	if errors.Is(err, exec.ErrNotFound) && p.InstallHint != "" {
		err = fmt.Errorf("%w; %s", err, p.InstallHint)
	}
	if err != nil {
		return given, err
	}
	var answer struct{ Status *credential }
	if err := json.Unmarshal(printed, &answer); err != nil {
		return given, err
	}
	if answer.Status == nil || answer.Status.Token+answer.Status.ClientCertificateData == "" {
		return given, errors.New("it printed none")
	}
	return *answer.Status, nil
}

// forPlugin returns what a plugin may know of the cluster.
func (c Cluster) forPlugin() map[string]any {
	about := map[string]any{
		"server": c.Server, "tls-server-name": c.TLSServerName, "insecure-skip-tls-verify": c.InsecureSkipTLSVerify,
		"certificate-authority-data": c.CertificateAuthorityData, "proxy-url": c.ProxyURL,
	}
	for _, one := range c.Extensions {
		if one.Name == "client.authentication.k8s.io/exec" {
			about["config"] = one.Extension
		}
	}
	return about
}
