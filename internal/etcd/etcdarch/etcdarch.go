// Package etcdarch lets etcd start on an architecture that its release does not support, such as etcd 3.4 on arm64.
package etcdarch

// Environment returns the variables that etcd needs on an architecture, given as in GOARCH. Without them, even etcd --version may fail
// (checkSupportArch in etcdmain/etcd.go). A release that supports the architecture only logs a warning about them.
func Environment(arch string) []string {
	if arch == "amd64" {
		return nil
	}
	return []string{"ETCD_UNSUPPORTED_ARCH=" + arch}
}
