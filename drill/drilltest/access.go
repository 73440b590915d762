package drilltest

// clientAccess is the part of the cluster from Start through which clients reach the members.
type clientAccess interface {
	Endpoint(member string) (string, error)
	CertificateFiles() (ca, cert, key string, err error)
	Disconnect(members []string) error
}

// Endpoint returns the client URL of one of the original members, such as "m1". It stays valid, as Config does.
func (c *Cluster) Endpoint(member string) string {
	c.t.Helper()
	endpoint, err := c.access.Endpoint(member)
	c.must("Endpoint", err)
	return endpoint
}

// CertificateFiles returns the paths of the CA's certificate and of a client's certificate and key, for a client that cannot take Config.
// It requires Spec.TLS or Spec.Auth. The files are removed with the cluster.
func (c *Cluster) CertificateFiles() (ca, cert, key string) {
	c.t.Helper()
	ca, cert, key, err := c.access.CertificateFiles()
	c.must("CertificateFiles", err)
	return ca, cert, key
}

// Disconnect cuts your application off from the named members, which keep working. Its requests to them get no response until Reconnect,
// or until a later call no longer names them. Heal and Restore do not reconnect it.
func (c *Cluster) Disconnect(members ...string) {
	c.t.Helper()
	c.must("Disconnect", c.access.Disconnect(members))
}

// Reconnect ends Disconnect, and delivers the requests that are still waiting.
func (c *Cluster) Reconnect() {
	c.t.Helper()
	c.must("Reconnect", c.access.Disconnect(nil))
}
