package node

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// StartupKind is the kind of source from which a Startup was read.
type StartupKind int

// The sources of a Startup.
const (
	// FromVariables means the ETCD_* variables of this process, which may be incomplete.
	FromVariables StartupKind = iota
	FromConfigFile
	FromManifest
	FromUnit
)

// Startup holds the settings with which etcd starts, and where each of them is set.
type Startup struct {
	Kind StartupKind
	// Source names the unit or file for use in messages.
	Source string
	// Unit is set if Kind is FromUnit.
	Unit *Unit

	values  settings          // with host paths
	origins map[string]string // by flag name, such as "ETCD_NAME in /etc/default/etcd"; missing for a default
	// configured has all settings, including those that this package does not read.
	configured Configured
	// shadowed lists the origins of the variables whose flags are on the command line too.
	shadowed []string
	// initialCluster is the value of --initial-cluster. It is not among values, because it does not describe the member.
	initialCluster string
	// joinFlags lists those of --initial-cluster and --initial-cluster-state that are on the command line.
	joinFlags []string
	// discovery is the origin of a setting with which etcd discovers its peers, or "".
	discovery string
	// suppliedTLS lists the flags whose CA or certificate is unknown until systemd starts the unit. They are not among values.
	suppliedTLS []string
}

// word is an argument or a variable's value, and the file that holds it.
type word struct {
	text   string
	origin string
}

// newStartup applies etcd's precedence (parse in server/etcdmain/config.go): a flag overrides its variable, and a configuration file
// replaces both. hostPath maps the path of that file to the host.
func newStartup(args []word, variables map[string]word, hostPath func(string) (string, error)) (*Startup, error) {
	s := &Startup{values: settings{}, origins: map[string]string{}}
	for _, flag := range knownFlags() {
		if variable := variables[variableOf(flag)]; variable.text != "" {
			s.values[flag] = variable.text
			s.origins[flag] = variableOf(flag) + " in " + variable.origin
		}
	}
	flags := parseFlags(args)
	s.configured.Others = configuredVariables(args, variables)
	s.configured.Values = configuredValues(flags, variables, s.configured.Others)
	s.discovery = findDiscovery(flags, variables)
	s.initialCluster = cmp.Or(flags[flagInitialCluster].text, variables[variableOf(flagInitialCluster)].text)
	for _, flag := range slices.Sorted(maps.Keys(flags)) {
		s.configured.Flags = append(s.configured.Flags, flag+"="+strings.ReplaceAll(flags[flag].text, unknownValue, "0"))
		if flag == flagInitialCluster || flag == flagClusterState {
			s.joinFlags = append(s.joinFlags, flag)
		}
		if variable, isSet := variables[variableOf(flag)]; isSet {
			s.shadowed = append(s.shadowed, variableOf(flag)+" in "+variable.origin)
		}
		if slices.Contains(knownFlags(), flag) {
			s.values[flag] = flags[flag].text
			s.origins[flag] = "--" + flag + " in " + flags[flag].origin
		}
	}
	if s.values[flagConfigFile] == "" {
		return s, nil
	}
	path, err := hostPath(s.values[flagConfigFile])
	if err != nil {
		return nil, err
	}
	fromFile, err := startupFromFile(path)
	if err != nil {
		return nil, err
	}
	fromFile.configured.Flags = s.configured.Flags
	fromFile.configured.Values = configuredValues(flags, nil, nil)
	return fromFile, nil
}

// startupFromFile reads etcd's configuration file.
func startupFromFile(path string) (*Startup, error) {
	values, err := readConfigFile(path)
	if err != nil {
		return nil, err
	}
	s := &Startup{Kind: FromConfigFile, Source: shell.Path(path), values: values, origins: map[string]string{}}
	s.discovery = findDiscoveryInFile(path)
	s.configured = configuredInFile(path)
	s.initialCluster = values[flagInitialCluster]
	delete(values, flagInitialCluster)
	for flag := range values {
		s.origins[flag] = flag + " in " + shell.Path(path)
		if key, isPeer := strings.CutPrefix(flag, peerPrefix); isPeer {
			s.origins[flag] = key + " under peer-transport-security in " + shell.Path(path)
		}
	}
	values[flagConfigFile] = path
	return s, nil
}

// parseFlags returns the flags in a command line. As in etcd, a flag has one or two dashes, its value follows an equals sign or is the
// next word, and the last occurrence wins. A flag without a value is a Boolean one.
func parseFlags(args []word) map[string]word {
	flags := map[string]word{}
	for i := 0; i < len(args); i++ {
		if !strings.HasPrefix(args[i].text, "-") {
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimLeft(args[i].text, "-"), "=")
		takesValue := name != flagForceNew && slices.Contains(knownFlags(), name)
		switch {
		case hasValue:
			flags[name] = word{text: value, origin: args[i].origin}
		case i+1 < len(args) && (takesValue || !strings.HasPrefix(args[i+1].text, "-")):
			i++
			flags[name] = args[i]
		default:
			flags[name] = word{text: "true", origin: args[i].origin}
		}
	}
	return flags
}

// applyDefaults adds the defaults from NewConfig in etcd's server/embed/config.go, and from startEtcdOrProxyV2 in server/etcdmain/etcd.go.
func (s *Startup) applyDefaults() {
	s.values[flagName] = cmp.Or(s.values[flagName], "default")
	s.values[flagDataDir] = cmp.Or(s.values[flagDataDir], s.values[flagName]+".etcd")
	s.values[flagPeerURLs] = cmp.Or(s.values[flagPeerURLs], "http://localhost:2380")
	s.values[flagClientURLs] = cmp.Or(s.values[flagClientURLs], "http://localhost:2379")
	s.values[flagListenPeer] = cmp.Or(s.values[flagListenPeer], "http://localhost:2380")
}

// origin returns the setting's name and the file that holds it, for use in messages.
func (s *Startup) origin(flag string) string {
	return cmp.Or(s.origins[flag], "etcd's default, because "+s.Source+" does not set --"+flag)
}

// isOn reports whether a Boolean setting is true.
func (s *Startup) isOn(flag string) bool {
	on, _ := strconv.ParseBool(s.values[flag])
	return on
}

// IsComplete reports whether the settings are all that etcd will get, so that a missing setting has etcd's default.
func (s *Startup) IsComplete() bool {
	return s != nil && s.Kind != FromVariables && (s.Unit == nil || s.Unit.wrapper == "")
}

// variableOf returns the name of a flag's environment variable.
func variableOf(flag string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
