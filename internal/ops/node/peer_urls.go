package node

import (
	"context"
	"net/url"
	"slices"
	"time"

	"go.etcd.io/etcd/pkg/v3/netutil"
	"go.uber.org/zap"
)

// SamePeerURLs reports whether etcd accepts one list as a member's advertised peer URLs if --initial-cluster has the other. It resolves
// host names if the texts differ.
func SamePeerURLs(ctx context.Context, a, b []string) bool {
	if slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b))) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, text := range slices.Concat(a, b) { // netutil would repeat a failed lookup until the timeout
		if parsed, err := url.Parse(text); err != nil || len(resolve(ctx, parsed.Hostname())) == 0 {
			return false
		}
	}
	isEqual, _ := netutil.URLStringsEqual(ctx, zap.NewNop(), a, b) // the error only describes the difference
	return isEqual
}
