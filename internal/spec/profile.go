package spec

import "github.com/etcd-drill/etcd-drill/internal/scenario/profile"

// checkProfile validates Spec.Profile.
func (s Spec) checkProfile() error {
	if s.Profile == "" {
		return nil
	}
	return profile.Check(s.Profile)
}

// WithOptionalProfile marks a spec that runs on any build and cluster, as a built-in file and a hunt's draw do. It may pass without some of
// its profile's features.
func WithOptionalProfile(s Spec) Spec {
	s.hasOptionalProfile = true
	return s
}

// NeedsWholeProfile reports whether the run has no verdict if it lacks a feature of its profile.
func NeedsWholeProfile(s Spec) bool { return !s.hasOptionalProfile }
