package profile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
)

const (
	experimental = "experimental-"
	gatesFlag    = "feature-gates"
)

// Cluster describes the members that get a profile.
type Cluster struct {
	// Versions are the versions of the builds that the members may run.
	Versions []string
	// Flags are the members' other flags, as NAME=VALUE with or without dashes.
	Flags []string
	// HasAuth is set if authentication is enabled.
	HasAuth bool
	// Accepts reports whether every build starts with a flag. A member keeps its flags when its build changes.
	Accepts func(flag string) (bool, error)
}

// Selection is the part of a profile that a cluster can use.
type Selection struct {
	// Flags are etcd's flags, as NAME=VALUE. etcd merges repeated values of feature-gates.
	Flags []string
	// Skipped has a sentence for each feature that the cluster lacks.
	Skipped []string
}

// Select returns the flags of the named profile. It omits the features that the cluster's own flags turn on or off.
func Select(name string, c Cluster) (s Selection, _ error) {
	enabled := map[string]bool{} // by gate
	for _, f := range featuresOf(name) {
		if value, isSet := f.valueIn(c.Flags); isSet {
			enabled[f.gate], _ = strconv.ParseBool(value) // it matters only for a gate, whose value etcd checks
			continue
		}
		flag, reason, err := f.flagFor(c, enabled)
		switch {
		case err != nil:
			return Selection{}, err
		case reason != "":
			s.Skipped = append(s.Skipped, fmt.Sprintf("the profile %s ran without %s, because %s", name, cmp.Or(f.gate, f.flagName()), reason))
		default:
			s.Flags = append(s.Flags, flag)
			enabled[f.gate] = true
		}
	}
	return s, nil
}

// NeedsKey reports whether a flag refers to KeyFile.
func (s Selection) NeedsKey() bool { return slices.ContainsFunc(s.Flags, needsKey) }

// WithKeyAt returns the selection with a path instead of KeyFile.
func (s Selection) WithKeyAt(path string) Selection {
	s.Flags = slices.Clone(s.Flags)
	for i, flag := range s.Flags {
		s.Flags[i] = strings.Replace(flag, "="+KeyFile, "="+path, 1)
	}
	return s
}

func needsKey(flag string) bool { return strings.Contains(flag, "="+KeyFile) }

func (f feature) flagName() string {
	name, _, _ := strings.Cut(f.flag, "=")
	return name
}

// valueIn returns the last value that the flags give the feature, in any spelling.
func (f feature) valueIn(flags []string) (value string, isSet bool) {
	for _, flag := range flags {
		name, given, hasValue := strings.Cut(strings.TrimLeft(flag, "-"), "=")
		switch strings.TrimPrefix(name, experimental) {
		case f.flagName():
			value = given
			isSet = true
			if !hasValue {
				value = "true"
			}
		case gatesFlag:
			for gate := range strings.SplitSeq(given, ",") {
				if given, found := strings.CutPrefix(gate, f.gate+"="); found && f.gate != "" {
					value = given
					isSet = true
				}
			}
		}
	}
	return value, isSet
}

// flagFor returns the spelling that the cluster's builds accept, or else the reason why the cluster cannot use the feature.
func (f feature) flagFor(c Cluster, enabled map[string]bool) (flag, reason string, _ error) {
	isTooOld := func(version string) bool { return f.since != "" && !etcdversion.IsAtLeast(version, f.since) }
	switch {
	case needsKey(f.flag) && !c.HasAuth:
		return "", "authentication is off", nil
	case f.after != "" && !enabled[f.after]:
		return "", f.after + " is off", nil
	case slices.ContainsFunc(c.Versions, isTooOld):
		return "", "it needs etcd " + f.since + " or later", nil
	}
	current := f.flag
	if f.gate != "" {
		current = gatesFlag + "=" + f.gate + "=true"
	}
	for _, spelling := range []string{current, experimental + f.flag} {
		if isAccepted, err := c.Accepts(spelling); isAccepted || err != nil {
			return spelling, "", err
		}
	}
	if len(c.Versions) > 1 {
		return "", "etcd " + strings.Join(c.Versions, " and ") + " have no common flag for it", nil
	}
	return "", "this build of etcd lacks it", nil
}
