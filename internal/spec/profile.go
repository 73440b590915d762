package spec

import "github.com/etcd-drill/etcd-drill/internal/scenario/profile"

// checkProfile validates Spec.Profile.
func (s Spec) checkProfile() error {
	if s.Profile == "" {
		return nil
	}
	return profile.Check(s.Profile)
}
