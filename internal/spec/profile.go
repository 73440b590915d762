package spec

import (
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
)

// checkProfile validates Spec.Profile.
func (s Spec) checkProfile() error {
	switch {
	case s.Profile == "":
		return nil
	case s.isOtherWorkflow():
		return errors.New("--profile cannot be combined with --runbook, --kubernetes, or --interrupt restore or runbook")
	}
	return profile.Check(s.Profile)
}
