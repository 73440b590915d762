package main

import (
	"testing"

	. "github.com/onsi/gomega"
)

func TestRestoresRefuseUnsafeEtcdFlags(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]string{
		"client-cert-auth=false":          "cannot be changed",
		"enable-distributed-tracing=true": "could expose",
		"experimental-enable-v2v3=/":      "could expose",
		"election-timeout=2s":             "election-timeout=2000",
	} {
		for _, command := range []string{"check", "bench"} {
			output := usageErrorOf(t, nil, command, realSnapshot(t), "--etcd-flag", setting)
			NewWithT(t).Expect(output).To(ContainSubstring(want))
		}
	}
}
