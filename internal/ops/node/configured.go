package node

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/yamlfile"
)

// Configured lists everything that the member is configured with, so that a different build of etcd can be asked whether it has it.
type Configured struct {
	// Flags lists the flags on etcd's command line, each as NAME=VALUE. etcd parses them even if it has a configuration file.
	Flags []string
	// Others describes the variables, or the keys of the configuration file, by the names of their flags. etcd ignores a variable or key
	// that it does not have.
	Others map[string]string
	// Values holds the values of the flags and variables by the names of their flags, unless they are unknown or may be secrets.
	Values map[string]string
	// Unseen describes the settings that could not be read, each as a noun phrase.
	Unseen []string
}

// Configured returns the member's settings, and describes those that could not be read.
func (m Member) Configured() Configured {
	s := m.Startup
	switch {
	case s == nil || s.Kind == FromVariables:
		return Configured{Unseen: []string{"its flags and variables, because no unit or manifest was found"}}
	case s.Kind == FromConfigFile && m.distribution == "":
		c := s.configured
		c.Unseen = append(slices.Clone(c.Unseen), "its flags, because no unit or manifest was found")
		return c
	}
	return s.configured
}

// flagSyntax matches the names that a flag of etcd can have.
var flagSyntax = regexp.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

// configuredVariables returns Configured.Others for etcd's environment. It omits the variables that only supply arguments.
func configuredVariables(args []word, variables map[string]word) map[string]string {
	withoutFlag := []string{"ETCD_UNSUPPORTED_ARCH", "ETCD_CLIENT_DEBUG", "ETCD_VERIFY"} // etcd reads them itself
	others := map[string]string{}
	for name, variable := range variables {
		suffix, isEtcds := strings.CutPrefix(name, "ETCD_")
		flag := strings.ToLower(strings.ReplaceAll(suffix, "_", "-"))
		description := name + " in " + variable.origin
		isSetting := isEtcds && flagSyntax.MatchString(flag) && !slices.Contains(withoutFlag, name)
		isArgument := slices.ContainsFunc(args, func(arg word) bool { return arg.origin == description })
		if isSetting && variable.text != "" && !isArgument {
			others[flag] = description
		}
	}
	return others
}

// secretSetting matches the flags whose values may have credentials, which must not move from a variable to a command line.
var secretSetting = regexp.MustCompile(`token|password|discovery`)

// configuredValues returns Configured.Values. others is the result of configuredVariables.
func configuredValues(flags, variables map[string]word, others map[string]string) map[string]string {
	values := map[string]string{}
	for flag := range others {
		values[flag] = variables[variableOf(flag)].text
	}
	for flag, value := range flags {
		values[flag] = value.text
	}
	maps.DeleteFunc(values, func(flag, value string) bool {
		return secretSetting.MatchString(flag) || strings.ContainsAny(value, unknownValue+"$") // only the supervisor can expand it
	})
	return values
}

// flagOfKey returns the flag that has the same effect as a top-level key of the configuration file (server/embed/config.go, Config).
func flagOfKey(key string) string {
	if key == "experimental-snapshot-catch-up-entries" {
		return "experimental-snapshot-catchup-entries"
	}
	return key
}

// configuredInFile returns the settings in etcd's configuration file. The keys of its sections are not named after flags.
func configuredInFile(path string) Configured {
	var file map[string]any
	text, _ := bounded.ReadFile(path, bounded.Text) // readConfigFile has reported any error
	_ = yamlfile.Unmarshal(text, &file)
	c := Configured{Others: map[string]string{}}
	var sections []string
	for _, key := range slices.Sorted(maps.Keys(file)) {
		_, isSection := file[key].(map[string]any)
		switch {
		case file[key] == nil || file[key] == "" || !flagSyntax.MatchString(key):
		case isSection:
			sections = append(sections, key)
		default:
			c.Others[flagOfKey(key)] = key + " in " + shell.Path(path)
		}
	}
	if len(sections) > 0 {
		c.Unseen = []string{"the keys under " + english.WordSeries(sections, "and") + " in " + shell.Path(path)}
	}
	return c
}
