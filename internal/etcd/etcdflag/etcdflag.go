// Package etcdflag identifies the etcd settings that etcd-drill manages, whether they are given as flags or as environment variables.
package etcdflag

import (
	"regexp"
	"slices"
	"strings"
)

var reserved = regexp.MustCompile(`^(name|data-dir|wal-dir|config-file|force-new-cluster|initial-(cluster|advertise).*|` +
	`(listen|advertise|discovery|log).*|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls))$`)

// IsReserved reports whether the named etcd flag determines a member's identity, addresses, files or log. With other values, a drill could
// write outside its run directory, reach another cluster or misread the log.
func IsReserved(name string) bool { return reserved.MatchString(name) }

// Conflicts reports whether a variable, given as NAME=VALUE, must not be inherited by etcd or one of its tools that runs with args.
//
// etcd reads every flag from an ETCD_* variable, and exits if the flag is also given, even if the variable is empty (pkg/flags/flag.go,
// verifyEnv). Its tools do the same with their own variables, all of which etcd-drill manages.
func Conflicts(variable string, args []string) bool {
	name, _, _ := strings.Cut(variable, "=")
	if strings.HasPrefix(name, "ETCDCTL_") || strings.HasPrefix(name, "ETCDUTL_") {
		return true
	}
	name, isEtcds := strings.CutPrefix(name, "ETCD_")
	if !isEtcds {
		return false
	}
	flag := stableName(strings.ToLower(strings.ReplaceAll(name, "_", "-")))
	isGiven := slices.ContainsFunc(args, func(arg string) bool {
		given, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		return strings.HasPrefix(arg, "-") && stableName(given) == flag
	})
	return isGiven || IsReserved(flag)
}

// stableName returns a flag's name without the prefix of its experimental form. etcd 3.6 refuses to start with both forms.
func stableName(name string) string { return strings.TrimPrefix(name, "experimental-") }

// WithoutConflicts returns the variables that do not conflict with args.
func WithoutConflicts(variables, args []string) []string {
	return slices.DeleteFunc(slices.Clone(variables), func(variable string) bool { return Conflicts(variable, args) })
}
