package spec

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestPrefixInNormalizesPrefix(t *testing.T) {
	for given, want := range map[string]string{"kubernetes.io": "/kubernetes.io", "/registry/": "/registry", "/a": "/a"} {
		if got, err := (Kubernetes{Prefix: given}).PrefixIn(&recovery.Kubernetes{}); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", given, got, err, want)
		}
	}
}
