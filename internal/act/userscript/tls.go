package userscript

import "regexp"

// tlsError matches what etcd and etcdctl print if a script does not use the run's certificates. It does not match a connection that was
// merely closed during its handshake.
var tlsError = regexp.MustCompile(`tls: (?:first record does not look like a TLS handshake|client didn't provide a certificate|` +
	`bad certificate|bad record MAC|unknown certificate|certificate required|failed to verify|oversized record)|` +
	`x509: certificate signed by unknown authority|TLS key/cert \(--cert-file, --key-file\) must be provided|` +
	`KeyFile and CertFile (?:are not presented|must both be present)|(?:ca|member|client)(?:-key)?\.pem: permission denied|` +
	`conflicting environment variable.*ETCDCTL_(?:CACERT|CERT|KEY)`)

// TLSErrors returns the errors in a member's log or a script's output which show that the script does not use the run's certificates.
func TLSErrors(log []byte) []string { return tlsError.FindAllString(string(log), -1) }
