package node

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Commands holds the shell commands with which the user controls the member. Each list can be run repeatedly, and is empty if the commands
// are not known.
type Commands struct {
	// Stop returns when etcd has exited. Start does not wait for quorum.
	Stop  []string
	Start []string
	// Log shows etcd's log.
	Log string
	// RestoreFlags make `etcd-drill restore` stop and start etcd.
	RestoreFlags []string
	// Discovery names the setting with which etcd discovers its peers, and the file that holds it. It is empty if there is none.
	Discovery string

	join []string // with initialClusterMarker in place of the value
}

const initialClusterMarker = "\x00"

// plainValue matches values that need no quoting in YAML, in systemd's files, or in a sed replacement between single quotes.
var plainValue = regexp.MustCompile(`^\w[\w.:/=,@\[\]-]*$`)

// Join returns the commands that make a stopped member without data join a cluster with the given --initial-cluster. It returns nil if
// the settings are in a form that cannot be edited safely, or if etcd uses discovery, which it refuses to combine with that flag.
func (c Commands) Join(initialCluster string) (commands []string) {
	if c.Discovery != "" || !plainValue.MatchString(initialCluster) {
		return nil
	}
	for _, command := range c.join {
		commands = append(commands, strings.ReplaceAll(command, initialClusterMarker, initialCluster))
	}
	return commands
}

// Commands returns the commands for the member's static pod or unit.
func (m Member) Commands() Commands {
	c := m.serviceCommands()
	if m.Startup != nil {
		c.Discovery = m.Startup.discovery
	}
	return c
}

func (m Member) serviceCommands() Commands {
	switch {
	case m.Manifest != "":
		return m.podCommands()
	case m.distribution != "":
		return Commands{Log: m.supervisor().Logs[0]}
	case m.Startup != nil && m.Startup.Unit != nil:
		unit := m.Startup.Unit
		return Commands{
			Stop:         []string{"systemctl stop " + unit.Argument()},
			Start:        []string{"systemctl reset-failed " + unit.Argument() + " || true", "systemctl start --no-block " + unit.Argument()},
			Log:          unit.LogCommand(),
			RestoreFlags: []string{"--unit", strings.TrimSuffix(unit.Name, ".service")},
			join:         m.Startup.unitEdits(),
		}
	}
	return Commands{}
}

// podCommands returns commands that do what StaticPods does, for etcd and kube-apiserver. The API server must discard its cache, and while
// it runs without etcd, the kubelet waits for its responses instead of starting pods.
//
// The kubeadm runbook has the same procedure. TestNoProcedureStopsEtcdThatTheKubeletCannotStart runs all three.
func (m Member) podCommands() Commands {
	c := Commands{Log: podLogCommand}
	pods := &StaticPods{dir: m.ManifestDir}
	all, _ := pods.manifests() // Discover has read them
	parked := filepath.Join(pods.StoppedDir(), filepath.Base(m.Manifest))
	if m.Pods == nil { // the user has moved the manifest away
		parked = m.Manifest
		moved, _ := readManifests(filepath.Dir(parked), filepath.Dir(parked))
		all = append(all, moved...)
	}
	etcd := manifestsForPod(all, etcdPod)
	if info, err := os.Lstat(m.Manifest); err != nil || !info.Mode().IsRegular() || len(etcd) != 1 || etcd[0].processPattern() == "" {
		return c
	}
	parkedDir := filepath.Dir(parked)
	var kill []string
	c.Stop = []string{"command -v pkill >/dev/null", "mkdir -p " + shell.Path(parkedDir)}
	for _, pod := range append(etcd, manifestsForPod(all, "kube-apiserver")...) {
		if pod.processPattern() == "" {
			continue
		}
		active := filepath.Join(m.ManifestDir, filepath.Base(pod.path))
		c.Stop = append(c.Stop, moveIfExists(active, parkedDir))
		c.Start = append(c.Start, moveIfExists(filepath.Join(parkedDir, filepath.Base(pod.path)), m.ManifestDir))
		kill = append(kill, "while pkill -KILL -f "+pod.processPattern()+"; do sleep 1; done")
	}
	if m.Pods != nil { // a restore may have stopped the other pods too
		c.Start = []string{fmt.Sprintf("test ! -d %s || { find %[1]s ! -type d -exec mv -t %s {} +; rmdir %[1]s; }",
			shell.Path(parkedDir), shell.Path(m.ManifestDir))}
	}
	c.Stop = slices.Concat(c.Stop, m.host.restartKubeletCommands(), kill)
	c.Start = append(c.Start, "systemctl restart kubelet") // it skips the crash loop back-off
	c.join = manifestEdits(m.Manifest, parked)
	return c
}

func moveIfExists(path, dir string) string {
	return fmt.Sprintf("test ! -e %s || mv %[1]s %s/", shell.Path(path), shell.Path(dir))
}

// processPattern returns a quoted pattern that matches only this pod's process, or "" if its command line has no address.
func (m manifest) processPattern() string {
	words := m.container().commandLine()
	i := slices.IndexFunc(words, func(word string) bool {
		return strings.HasPrefix(word, "--advertise-") && strings.Contains(word, "=") && !strings.Contains(word, unknownValue)
	})
	if i < 0 || len(m.container().Command) == 0 {
		return ""
	}
	return shell.Quote("^[^ ]*" + regexp.QuoteMeta(filepath.Base(words[0])) + " .*" + regexp.QuoteMeta(words[i]) + "( |$)")
}

// manifestEdits returns the edits for a manifest in kubeadm's format, which will have been moved to parked.
func manifestEdits(path, parked string) []string {
	text, _ := bounded.ReadFile(path, bounded.Text) // without it, there are no edits
	mentions := regexp.MustCompile(`(?i)initial.cluster(.state)?[^_-]|config.file`).FindAll(text, -1)
	lines := regexp.MustCompile(`(?m)^ *- --initial-cluster(-state)?=\S+$`).FindAllString(string(text), -1)
	if len(lines) != len(mentions) || !strings.Contains(strings.Join(lines, ""), "--initial-cluster=") {
		return nil
	}
	return []string{`sed -i -e '/- --initial-cluster-state=/d' -e 's|^\( *- --initial-cluster\)=.*|\1=` + initialClusterMarker +
		`\n\1-state=existing|' ` + shell.Path(parked)}
}

// unitEdits returns the edits for a unit. Each setting is changed where it takes effect.
func (s *Startup) unitEdits() (edits []string) {
	if !s.IsComplete() || s.Unit.err != nil {
		return nil
	}
	if file := s.values[flagConfigFile]; file != "" {
		return configFileEdits(file)
	}
	var variables []string
	for _, setting := range [][2]string{{flagInitialCluster, initialClusterMarker}, {flagClusterState, "existing"}} {
		flag, value := setting[0], setting[1]
		if !slices.Contains(s.joinFlags, flag) {
			variables = append(variables, variableOf(flag)+"="+value)
			continue
		}
		file := s.Unit.fileWithFlag(flag)
		if file == "" {
			return nil
		}
		edits = append(edits, fmt.Sprintf(`sed -i -E --follow-symlinks '/^\s*[#;]/!s|(--%s[= ]["\x27]?)%s|\1%s|g' %s`,
			flag, flagValue, value, shell.Path(file)))
	}
	switch file := s.Unit.lastEnvironmentFile; {
	case len(variables) == 0:
	case file != "" && hasMultilineValue(file):
		return nil
	case file != "":
		edits = append(edits, replaceLines(file, `^ETCD_INITIAL_CLUSTER(_STATE)?=`, variables)...)
	default:
		dir := filepath.Join(s.Unit.host.root, "etc/systemd/system", s.Unit.Name+".d")
		edits = append(edits, "mkdir -p "+shell.Path(dir), fmt.Sprintf(`printf '[Service]\nEnvironment=%s\n' >%s`,
			strings.Join(variables, " "), shell.Path(filepath.Join(dir, "zz-initial-cluster.conf"))))
	}
	return append(edits, "systemctl daemon-reload")
}

// flagValue matches the value that a sed edit replaces. It has the same meaning in Go and in sed.
const flagValue = `[]A-Za-z0-9_.:/=,@%${}[-]+`

// fileWithFlag returns the last of the unit's files that has the flag. It returns "" if there is none, or if it is not certain where each
// of the flag's values in that file ends.
func (u *Unit) fileWithFlag(flag string) string {
	comment := regexp.MustCompile(`(?m)^[ \t]*[#;].*`)
	mention := regexp.MustCompile(`-` + flag + `([^\w-]|$)`)
	editable := regexp.MustCompile(`--` + flag + `[= ](` + flagValue + `|"` + flagValue + `"|'` + flagValue + `')["']?(\s|\\\n|$)`)
	isDoubtful := func(match []string) bool { return strings.HasPrefix(match[1], "-") || strings.HasSuffix(match[1], ",") }
	for _, path := range slices.Backward(u.files()) {
		path = filepath.Join(u.host.root, path)
		content, _ := bounded.ReadFile(path, bounded.Text) // a file that cannot be read has no mentions
		text := comment.ReplaceAllString(string(content), "")
		mentions := mention.FindAllString(text, -1)
		if len(mentions) == 0 {
			continue
		}
		if matches := editable.FindAllStringSubmatch(text, -1); len(matches) != len(mentions) || slices.ContainsFunc(matches, isDoubtful) {
			return ""
		}
		return path
	}
	return ""
}

// hasMultilineValue reports whether deleting the lines that set the initial cluster could leave a part of a value in an environment file.
func hasMultilineValue(path string) bool {
	text, _ := bounded.ReadFile(path, bounded.Text) // Discover has read it
	lines := regexp.MustCompile(`(?m)^ETCD_INITIAL_CLUSTER(_STATE)?=.*`).FindAllString(string(text), -1)
	return slices.ContainsFunc(lines, func(line string) bool {
		return strings.HasSuffix(strings.TrimSpace(line), `\`) || strings.Count(line, `"`)%2 != 0 || strings.Count(line, "'")%2 != 0
	})
}

// configFileEdits returns the edits for a YAML file in block style that has each of the two settings on one line, if at all.
func configFileEdits(path string) []string {
	text, _ := bounded.ReadFile(path, bounded.Text) // without it, there are no edits
	const setting = `^initial-cluster(-state)?:`
	continues := regexp.MustCompile(`(?m)` + setting + `.*\n[ \t]+[^#\s]`)
	if !regexp.MustCompile(`(?m)^(name|data-dir):`).Match(text) || continues.Match(text) {
		return nil
	}
	return replaceLines(path, setting, []string{"initial-cluster: " + initialClusterMarker, "initial-cluster-state: existing"})
}

// replaceLines returns the commands that delete the lines that match an extended regular expression, and append others.
func replaceLines(path, pattern string, lines []string) []string {
	return []string{
		fmt.Sprintf("sed -i -E --follow-symlinks '/%s/d' %s", pattern, shell.Path(path)),
		fmt.Sprintf(`printf '\n%%s\n' '%s' >>%s`, strings.Join(lines, "' '"), shell.Path(path)),
	}
}
