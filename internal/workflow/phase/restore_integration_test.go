//go:build integration

package phase

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/workflow/stubs"
)

// Each case takes seconds, although its timeout is short.
func TestBootBlamesOnlyEtcdForATimeout(t *testing.T) {
	engineErr := errors.New("the engine answers 500")
	for name, c := range map[string]*failedBoot{
		"a node with an unknown address":   {node: stubs.Node{EndpointErr: engineErr}, waits: true},
		"an etcd that never responds":      {waits: true, notServing: true},
		"an etcd on an overloaded machine": {waits: true, overloaded: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.test(t)
		})
	}
}
