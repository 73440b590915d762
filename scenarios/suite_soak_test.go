//go:build soak

package scenarios_test

import "github.com/etcd-drill/etcd-drill/internal/sys/speclimit"

var _ = speclimit.Register()
