package userscript

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// WrapEtcdctl returns a script's environment with a PATH whose etcdctl accepts etcd-drill's settings both as variables and as flags. The
// real etcdctl exits if a flag's variable is also set (pkg/flags/flag.go, verifyEnv), so a wrapper in a new subdirectory of parent unsets
// the variable first, unless the script has set it. If no conflict is possible, the environment is returned unchanged.
func WrapEtcdctl(env []string, parent string) ([]string, error) {
	var rules strings.Builder
	for _, flag := range []string{"cacert", "cert", "key"} {
		env = respell(env, strings.ToUpper(flag))
		rules.WriteString(unsetRule(env, flag, ""))
	}
	// A script that contacts a different cluster must not pass, so this flag has to specify one of the members.
	for url := range strings.SplitSeq(valueIn(env, "ETCDCTL_ENDPOINTS"), ",") {
		rules.WriteString(unsetRule(env, "endpoints", url))
	}
	path := valueIn(env, "PATH")
	etcdctl := hostguard.FindTool(path, "etcdctl")
	_, shellErr := os.Stat("/bin/sh")
	if rules.String() == "" || etcdctl == "" || shellErr != nil || strings.ContainsRune(parent, os.PathListSeparator) {
		return env, nil //nolint:nilerr // without a shell, the real etcdctl is the best there is
	}
	dir, err := os.MkdirTemp(parent, "etcdctl-")
	if err != nil {
		return nil, fmt.Errorf("provide etcdctl: %w", err)
	}
	const everyone = 0o755 // a runbook may change to a different user, and the wrapper has no secrets
	wrapper := filepath.Join(dir, "etcdctl")
	script := "#!/bin/sh\n" + rules.String() + "exec " + shell.Quote(etcdctl) + " \"$@\"\n"
	err = errors.Join(subprocess.WriteProgram(wrapper, []byte(script), 0o600), os.Chmod(wrapper, everyone), os.Chmod(dir, everyone))
	if err != nil {
		return nil, fmt.Errorf("provide etcdctl: %w", err)
	}
	env = slices.DeleteFunc(slices.Clone(env), func(variable string) bool { return strings.HasPrefix(variable, "PATH=") })
	return append(env, "PATH="+dir+string(os.PathListSeparator)+path), nil
}

// respell gives etcdctl's variable a different spelling of its path than the DRILL_ variable with the same suffix has. That is the only way
// to notice a script that assigns one to the other.
func respell(env []string, suffix string) []string {
	name := "ETCDCTL_" + suffix
	path := valueIn(env, name)
	if !filepath.IsAbs(path) || path != valueIn(env, "DRILL_"+suffix) {
		return env
	}
	dir, file := filepath.Split(path)
	env = slices.DeleteFunc(slices.Clone(env), func(variable string) bool { return strings.HasPrefix(variable, name+"=") })
	return append(env, name+"="+dir+"./"+file)
}

// unsetRule returns the shell command that unsets a flag's variable if the arguments have that flag, with a value that starts with prefix.
// A variable that the script has changed stays set. The result is empty if env lacks the variable.
func unsetRule(env []string, flag, prefix string) string {
	name := "ETCDCTL_" + strings.ToUpper(flag)
	value := valueIn(env, name)
	if value == "" {
		return ""
	}
	return fmt.Sprintf("case \" $*\" in *%s* | *%s*) [ \"${%[3]s-}\" != %s ] || unset %[3]s ;; esac\n",
		shell.Quote(" --"+flag+"="+prefix), shell.Quote(" --"+flag+" "+prefix), name, shell.Quote(value))
}

// valueIn returns the last value of a variable, which is the one that a process gets.
func valueIn(env []string, name string) string {
	for _, variable := range slices.Backward(env) {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}
	return ""
}
