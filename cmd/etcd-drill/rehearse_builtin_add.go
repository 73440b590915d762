package main

import (
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// addsStrictlyWhileDown reports whether a scenario adds a member right after it has killed one, and leaves strict-reconfig-check on.
func addsStrictlyWhileDown(s spec.Spec, steps []scenario.Step) bool {
	for i := 1; i < len(steps); i++ {
		if steps[i].Verb == scenario.Add && steps[i-1].Keyword() == "kill" {
			return s.EtcdFlag("strict-reconfig-check") != "false"
		}
	}
	return false
}
