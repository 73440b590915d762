package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// ErrBadUnit is returned for a systemd unit that does not exist, or whose settings cannot be read.
var ErrBadUnit = errors.New("cannot use the systemd unit")

// Unit is a systemd service that runs etcd.
type Unit struct {
	// Name includes the suffix .service.
	Name string
	// Account is nil if the unit's user is unknown, or if etcd may run as a different user.
	Account *Account

	host       host
	properties properties
	binary     string
	// wrapper says what runs etcd if the unit does not run it directly. Its paths may then differ from the host's.
	wrapper string
	// claimedDataDir is the data directory that a wrapper is given.
	claimedDataDir string
	err            error // why the unit's settings could not be read
	// lastEnvironmentFile overrides all other variables. It is empty if the unit has no environment file.
	lastEnvironmentFile string

	stopped    bool // Stop has stopped it
	wasRunning bool // before Stop
	wasPutBack bool
}

// unitProperties lists the properties that describe how a unit runs etcd.
func unitProperties() []string {
	return []string{
		"LoadState", "ActiveState", "UnitFileState", "NeedDaemonReload", "FragmentPath", "DropInPaths", "Type", "Restart", "TimeoutStartUSec",
		"ExecStart", "ExecStartPre", "Environment", "EnvironmentFiles", "EnvironmentFile", "UnsetEnvironment", "WorkingDirectory",
		"User", "Group", "SupplementaryGroups", "DynamicUser", "AmbientCapabilities", "StateDirectory", "RuntimeDirectory",
		"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "RequiredBy", "BoundBy", "ConsistsOf",
	}
}

// etcdUnits returns the settings of every service that runs an etcd member. A host without systemd has none.
func (h host) etcdUnits(ctx context.Context) (found []*Startup, err error) {
	names, err := h.services(ctx)
	var all []properties
	if err == nil && len(names) > 0 {
		all, err = h.show(ctx, unitProperties(), names...)
	}
	if err != nil && (h.hasSystemd() || ctx.Err() != nil) {
		return nil, err
	}
	for _, p := range all {
		if !p.mayRunEtcd() {
			continue
		}
		if s, runsEtcd := h.readUnit(ctx, p); runsEtcd {
			found = append(found, s)
		}
	}
	return found, nil
}

// namedUnit returns the settings of the unit that the user has specified.
func (h host) namedUnit(ctx context.Context, name string) (*Startup, error) {
	if !strings.HasSuffix(name, ".service") {
		name += ".service"
	}
	all, err := h.show(ctx, unitProperties(), name)
	refuse := func(reason, remedy string) error {
		return problem.Next(fmt.Errorf("%w %s: %s", ErrBadUnit, shell.Quote(name), reason), "%s", remedy)
	}
	switch {
	case err != nil:
		return nil, refuse(err.Error(), "If systemd does not run etcd, remove --unit")
	case len(all) != 1 || all[0].get("LoadState") == "not-found":
		return nil, refuse("it does not exist", "To find etcd's unit, run `systemctl list-unit-files '*etcd*'`")
	case all[0].get("LoadState") == "masked":
		return nil, refuse("it is masked", "Run `systemctl unmask "+shell.Quote(name)+"`")
	case all[0].get("ExecStart") == "":
		return nil, refuse("it has no command", "Run `systemctl status "+shell.Quote(name)+"`")
	}
	s, runsEtcd := h.readUnit(ctx, all[0])
	if runsEtcd || s.Unit.wrapper != "" && strings.Contains(s.Unit.Name+all[0].get("ExecStart"), "etcd") {
		return s, s.Unit.err
	}
	return nil, refuse("it does not run an etcd member", "Check --unit")
}

// readUnit returns a unit's settings, and whether it runs an etcd member. If the settings cannot be read, Unit.err is set.
func (h host) readUnit(ctx context.Context, p properties) (s *Startup, runsEtcd bool) {
	u := &Unit{Name: p.get("Id"), host: h, properties: p}
	variables, err := u.environment()
	c := parseCommand(p.get("ExecStart"), u.fileThatSets("ExecStart="), variables)
	isEtcd := c.isEtcd(h.root)
	switch {
	case !isEtcd:
		u.wrapper = shell.Path(c.path)
	case p.get("RootDirectory")+p.get("RootImage") != "":
		u.wrapper = "a separate root directory"
	default:
		u.binary = c.path
		u.Account = h.accountOf(ctx, p)
	}
	if err == nil {
		s, err = newStartup(c.args, c.variables, u.configPath)
	}
	if err == nil && !isEtcd {
		s.configured.Flags = nil // they may be the wrapper's own
		s.configured.Unseen = append(s.configured.Unseen, "the flags and variables that "+u.wrapper+" passes to etcd")
	}
	if errors.Is(err, errWrapped) {
		s = &Startup{values: settings{flagConfigFile: "unknown"}}
		s.configured.Unseen = []string{"its flags and its configuration file, whose path in " + u.Name + " may not be this host's"}
	} else if err != nil {
		u.err = fmt.Errorf("%w %s: %w", ErrBadUnit, u.Name, err)
		s = &Startup{values: settings{}}
		s.configured.Unseen = []string{"the settings in " + u.Name + ", which could not be read"}
	}
	s.Kind = FromUnit
	s.Source = u.Name
	s.Unit = u
	describesMember := s.values[flagDataDir]+s.values[flagName]+s.values[flagConfigFile] != ""
	s.dropSupplied()
	s.resolveUnitPaths()
	isNamedEtcd := u.Name == "etcd.service" || strings.HasPrefix(u.Name, "etcd@")
	return s, !c.isProxy() && (isEtcd || isNamedEtcd || describesMember)
}

// resolveUnitPaths replaces the paths with host paths, and drops those that cannot be mapped.
func (s *Startup) resolveUnitPaths() {
	u := s.Unit
	if u.wrapper == "" && u.err == nil {
		s.applyDefaults()
	}
	u.claimedDataDir = s.values[flagDataDir]
	for _, flag := range []string{flagDataDir, flagWALDir} {
		if _, err := u.hostPath(s.values[flag]); err != nil && s.values[flag] != "" {
			u.wrapper = cmp.Or(u.wrapper, "bind mounts")
		}
	}
	for _, flag := range pathFlags() {
		if path, err := u.hostPath(s.values[flag]); err == nil && s.values[flag] != "" {
			s.values[flag] = path
		} else {
			delete(s.values, flag)
		}
	}
}

// errWrapped means that a path may refer to a different file on the host.
var errWrapped = errors.New("the path belongs to a wrapper or a container")

// hostPath maps a path that etcd is given to the host.
func (u *Unit) hostPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		dir := strings.TrimLeft(u.properties.get("WorkingDirectory"), "-!")
		if dir == "~" && u.Account != nil {
			dir = u.Account.home
		}
		path = filepath.Join("/", dir, path)
	}
	path = filepath.Clean(path)
	for bind := range strings.FieldsSeq(u.properties.get("BindPaths") + " " + u.properties.get("BindReadOnlyPaths")) {
		parts := strings.Split(strings.TrimPrefix(bind, "-"), ":")
		if len(parts) > 1 && parts[0] != parts[1] && within(path, parts[1]) {
			return "", errWrapped
		}
	}
	if u.wrapper != "" {
		return "", errWrapped
	}
	return filepath.Join(u.host.root, path), nil
}

// environment returns the unit's variables. Environment files override the Environment setting, and later files override earlier ones.
func (u *Unit) environment() (map[string]word, error) {
	p := u.properties
	variables := suppliedVariables()
	for _, assignment := range splitWords(p.get("Environment")) {
		name, value, _ := strings.Cut(assignment, "=")
		variables[name] = word{text: value, origin: u.fileThatSets(name + "=")}
	}
	for _, entry := range slices.Concat(p["EnvironmentFiles"], p["EnvironmentFile"]) { // the property's name before systemd 240
		pattern, optional := strings.CutSuffix(strings.TrimSuffix(entry, " (ignore_errors=no)"), " (ignore_errors=yes)")
		paths, _ := filepath.Glob(filepath.Join(u.host.root, pattern))
		if len(paths) == 0 {
			paths = []string{filepath.Join(u.host.root, pattern)}
		}
		for _, path := range paths {
			text, err := bounded.ReadFile(path, bounded.Text)
			switch {
			case errors.Is(err, fs.ErrPermission):
				return variables, problem.Next(err, "Run the command as root")
			case err != nil && !optional:
				return variables, fmt.Errorf("%w. The unit cannot start without this environment file", err)
			}
			if err == nil {
				u.lastEnvironmentFile = path
			}
			for name, value := range parseEnvironmentFile(string(text)) {
				variables[name] = word{text: value, origin: shell.Path(path)}
			}
		}
	}
	for _, unset := range splitWords(p.get("UnsetEnvironment")) {
		if name, value, hasValue := strings.Cut(unset, "="); !hasValue || variables[name].text == value {
			delete(variables, name)
		}
	}
	return variables, nil
}

// fileThatSets returns the last of the unit's files that contains text outside a comment, or else the unit's name.
func (u *Unit) fileThatSets(text string) string {
	for _, path := range slices.Backward(u.files()) {
		content, _ := bounded.ReadFile(filepath.Join(u.host.root, path), bounded.Text) // the file is needed only for messages
		for line := range strings.Lines(string(content)) {
			if strings.Contains(line, text) && !strings.HasPrefix(strings.TrimSpace(line), "#") {
				return shell.Path(path)
			}
		}
	}
	return u.Name
}

// files returns the unit's file and its drop-ins, in the order in which systemd applies them.
func (u *Unit) files() []string {
	return append([]string{u.properties.get("FragmentPath")}, strings.Fields(u.properties.get("DropInPaths"))...)
}

// isInUse reports whether the unit is running, has failed, or starts at boot. Any other unit may be a leftover from a package.
func (u *Unit) isInUse() bool {
	return u.properties.get("ActiveState") != "inactive" || strings.HasPrefix(u.properties.get("UnitFileState"), "enabled")
}

// Argument returns the unit's name as a word for the shell.
func (u *Unit) Argument() string { return shell.Quote(strings.TrimSuffix(u.Name, ".service")) }
