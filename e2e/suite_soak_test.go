//go:build e2e && soak

package e2e

import "github.com/etcd-drill/etcd-drill/internal/sys/speclimit"

var _ = speclimit.Register()
