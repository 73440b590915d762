package main

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/etcd/assertions"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// addSettings adds the flags that set the cluster's history and configuration, and reads ETCD_VERIFY.
func (r *rehearseCommand) addSettings(flags *pflag.FlagSet) {
	r.assertions = r.proc.getenv(assertions.Variable)
	flags.StringVar(&r.spec.History, "history", "",
		"comma-separated list of changes to apply to the cluster before the disaster: "+strings.Join(spec.Episodes(), ", "))
	flags.StringVar((*string)(&r.spec.Survivors), "survivors", "",
		`how to stop the surviving members: "stop" for a graceful shutdown, or "kill" (default: stop)`)
	flags.Var((*etcdSettings)(&r.spec.EtcdFlags), "etcd-flag", "additional etcd flag for every member, such as snapshot-count=100. "+
		"You can repeat this flag")
	flags.StringVar(&r.spec.Profile, "profile", "",
		"turn on misbehaving clients and a set of etcd's optional features: "+strings.Join(profile.Names(), ", "))
	markAdvanced(flags, "history", "survivors", "etcd-flag", "profile")
}

// replayEnvironment returns the variables that a replay needs, as NAME=VALUE.
func (r *rehearseCommand) replayEnvironment() []string {
	return assertions.Environment(r.assertions, nil, false)
}

// etcdSettings is the value of --etcd-flag. It collects the settings in the form of Spec.EtcdFlags.
type etcdSettings string

// Set implements pflag.Value.
func (e *etcdSettings) Set(setting string) error {
	setting = strings.TrimLeft(setting, "-")
	if err := spec.CheckEtcdFlag(setting); err != nil {
		return err
	}
	*e = etcdSettings(strings.TrimSpace(string(*e) + " " + setting))
	return nil
}

// String implements pflag.Value.
func (e *etcdSettings) String() string { return string(*e) }

// Type implements pflag.Value.
func (e *etcdSettings) Type() string { return "NAME=VALUE" }
