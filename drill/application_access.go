package drill

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Endpoint returns the URL at which the application reaches a member.
func (c *appCluster) Endpoint(member string) (string, error) {
	endpoint, found := c.relay.URLs()[member]
	if !found {
		return "", fmt.Errorf("the cluster did not start with a member %q. Specify m1 to m%d", member, len(c.relay.URLs()))
	}
	return endpoint, nil
}

// CertificateFiles writes the application's TLS files, and returns their paths.
func (c *appCluster) CertificateFiles() (ca, cert, key string, err error) {
	if c.drill.security == nil {
		return "", "", "", errors.New("the cluster does not use TLS. Set Spec.TLS")
	}
	if c.variables == nil {
		settings, err := c.drill.settingsFor(nil)
		if err != nil {
			return "", "", "", err
		}
		c.variables = map[string]string{}
		for _, variable := range settings.Environment {
			name, value, _ := strings.Cut(variable, "=")
			c.variables[name] = value
		}
	}
	return c.variables["ETCDCTL_CACERT"], c.variables["ETCDCTL_CERT"], c.variables["ETCDCTL_KEY"], nil
}

// Disconnect holds the application's requests to exactly the named members.
func (c *appCluster) Disconnect(members []string) error {
	for _, member := range members {
		if _, err := c.Endpoint(member); err != nil {
			return err
		}
	}
	c.relay.Disconnect(members)
	return nil
}

// checkLogin returns an error if the application has enabled authentication, which locks the drill's own clients out. Any other problem is
// left to the caller's requests, which wait for the members.
func (c *appCluster) checkLogin(ctx context.Context) error {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	probe, err := c.cluster.Members()[0].Probe(ctx)
	if err == nil {
		defer probe.Close()
		_, err = probe.Read(ctx, harness.Serializable)
	}
	if errors.Is(err, rpctypes.ErrUserEmpty) {
		return errors.New("the test has enabled authentication, so etcd-drill cannot read the cluster. Set Spec.Auth instead")
	}
	return nil
}
