package drilltest

import (
	"context"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Member returns a member of the current cluster, such as "m1", so that a test can read its ID, its log or its files, or connect to it
// directly. A restore or a replacement creates new members, so call Member again afterward. It also works after a step has failed.
//
// Stop and start members only with steps. A member that exits for any other reason fails the scenario.
func (c *Cluster) Member(name string) (member *harness.Member) {
	c.t.Helper()
	call := c.step
	if c.failure != nil && !c.isCleanedUp { // the members are still there
		call = c.query
	}
	call("Member", func(context.Context) (err error) {
		member, err = c.cluster.Member(name)
		return err
	})
	return member
}

// Endpoint returns the client URL of a member, such as "m1". It stays valid, as Config does.
func (c *Cluster) Endpoint(member string) (endpoint string) {
	c.t.Helper()
	c.query("Endpoint", func(context.Context) (err error) {
		endpoint, err = c.cluster.Endpoint(member)
		return err
	})
	return endpoint
}

// CertificateFiles returns the paths of the CA's certificate and of a client's certificate and key, for a client that cannot take Config.
// It requires Spec.TLS or Spec.Auth. The files are removed with the cluster.
func (c *Cluster) CertificateFiles() (ca, cert, key string) {
	c.t.Helper()
	c.query("CertificateFiles", func(context.Context) (err error) {
		ca, cert, key, err = c.cluster.CertificateFiles()
		return err
	})
	return ca, cert, key
}

// Disconnect cuts your application off from the named members, which keep working. It gets no response and no watch event from them until
// Reconnect, or until a later call no longer names them. Heal and Restore do not reconnect it.
func (c *Cluster) Disconnect(members ...string) {
	c.t.Helper()
	c.query("Disconnect", func(context.Context) error { return c.cluster.Disconnect(members) })
}

// Reconnect ends Disconnect, and delivers the requests and events that are still waiting.
func (c *Cluster) Reconnect() {
	c.t.Helper()
	c.query("Reconnect", func(context.Context) error { return c.cluster.Disconnect(nil) })
}
