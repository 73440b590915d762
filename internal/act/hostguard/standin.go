package hostguard

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

const (
	// standInCommand is the hidden command of a stand-in. Its arguments are the stand-in's path and the tool's arguments.
	standInCommand = "__stand-in"
	// dirVariable holds the directory of the stand-ins, for the embedded etcdctl, which a script can also reach without its PATH.
	dirVariable  = "DRILL_STAND_INS"
	settingsFile = "settings.json"
	// exitRefused is the exit code of a stand-in that has refused its command, and exitNotRun that of one that has failed.
	exitRefused = 64
	exitNotRun  = 126
	// stopTimeout is how long a stand-in that has refused waits for the script to be stopped, so that its next command does not run.
	stopTimeout = 5 * time.Second
)

// guardedTools returns the tools that have a stand-in.
func guardedTools() []string { return append(hostTools(), "etcdctl", "sudo", "doas") }

func isGuarded(word string) bool {
	return slices.Contains(guardedTools(), command{args: []string{word}}.tool())
}

// settings are what the stand-ins of one script know.
type settings struct {
	Rule   Rule
	Tools  map[string]string // the paths of the real tools, by name
	Record string
}

// Install creates stand-ins for the tools in a PATH, in a new subdirectory of parent. program is the path of the running binary. The
// stand-ins append their refusals to the file record, for Recorded. Install returns the variables that put them first in that PATH.
//
// A tool that is not installed gets no stand-in, because a script may ask whether it exists.
func (r Rule) Install(parent, path, program, record string) ([]string, error) {
	dir, err := os.MkdirTemp(parent, "stand-ins-")
	if err != nil {
		return nil, err
	}
	// A script may change to a different user, and these files have no secrets.
	write := func(name, text string) {
		file := filepath.Join(dir, name)
		err = errors.Join(err, subprocess.WriteProgram(file, []byte(text), 0o600), os.Chmod(file, 0o755)) //nolint:gosec // see above
	}
	s := settings{Rule: r, Tools: map[string]string{}, Record: record}
	for _, name := range guardedTools() {
		if s.Tools[name] = FindTool(path, name); s.Tools[name] == "" {
			continue
		}
		if IsRegularFile("/bin/sh") { // unlike an interpreter line, a shell accepts any path
			write(name, "#!/bin/sh\nexec "+shell.Quote(program)+" "+standInCommand+" "+shell.Quote(filepath.Join(dir, name))+" \"$@\"\n")
		} else {
			write(name, "#!"+program+" "+standInCommand+"\n")
		}
	}
	data, encodeErr := json.Marshal(s)
	write(settingsFile, string(data))
	err = errors.Join(err, encodeErr, os.Chmod(dir, 0o755)) //nolint:gosec // see above
	return []string{"PATH=" + dir + string(os.PathListSeparator) + path, dirVariable + "=" + dir}, err
}

// FindTool returns the first executable of that name in the absolute directories of a PATH, or "".
func FindTool(path, name string) string {
	for _, dir := range filepath.SplitList(path) {
		if found, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(found) {
			return found
		}
	}
	return ""
}

// Recorded returns the first refusal in a file of Install as an error wrapping ErrRefused, or nil.
func Recorded(record string) error {
	line, _, isComplete := strings.Cut(readStart(record, maxScriptBytes), "\n")
	if !isComplete {
		return nil
	}
	var refusal Refusal
	if err := json.Unmarshal([]byte(line), &refusal); err != nil {
		return fmt.Errorf("%w, but the reason is unreadable: %w", ErrRefused, err)
	}
	return refusal.err()
}

// Every binary that can run a script can also be its stand-in, without a call in its main function. Most other packages are initialized
// later, which keeps a stand-in fast.
func init() { //nolint:gochecknoinits // see above
	var err error
	switch dir := os.Getenv(dirVariable); {
	case len(os.Args) > 2 && os.Args[1] == standInCommand:
		err = standIn(os.Args[2], os.Args[3:])
	case dir != "" && filepath.Base(os.Args[0]) == "etcdctl":
		var s settings
		if s, err = readSettings(dir); err == nil {
			err = s.admit(command{args: append([]string{"etcdctl"}, os.Args[1:]...), env: os.Environ()})
		}
	}
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "etcd-drill:", err)
	if errors.Is(err, ErrRefused) {
		<-time.After(stopTimeout)
		os.Exit(exitRefused)
	}
	os.Exit(exitNotRun)
}

func readSettings(dir string) (s settings, err error) {
	if err := json.Unmarshal([]byte(readStart(filepath.Join(dir, settingsFile), maxScriptBytes)), &s); err != nil {
		return s, fmt.Errorf("read the settings of the stand-ins in %s: %w", shell.Path(dir), err)
	}
	return s, nil
}

// standIn replaces this process with the real tool, unless it returns an error.
func standIn(path string, args []string) error {
	dir, name := filepath.Dir(path), filepath.Base(path)
	s, err := readSettings(dir)
	if err != nil {
		return err
	}
	c := command{args: append([]string{name}, args...), env: os.Environ()}
	if name == "sftp" && !s.Rule.Confirmed {
		if c.input, err = readBatch(args); err != nil {
			return fmt.Errorf("read the commands for sftp: %w", err)
		}
	}
	if err := s.admit(c); err != nil {
		return err
	}
	if isHostTool(name) { // it has been judged as a whole, including the ssh below it
		dirs := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(entry string) bool { return entry == dir })
		if err := os.Setenv("PATH", strings.Join(dirs, string(os.PathListSeparator))); err != nil {
			return err
		}
	}
	tool := s.Tools[name]
	err = syscall.Exec(tool, append([]string{tool}, args...), os.Environ()) //nolint:gosec // running the script's tool is the purpose
	if errors.Is(err, syscall.ENOEXEC) {                                    // like execvp, run a script without a #! line in a shell
		err = syscall.Exec("/bin/sh", append([]string{"sh", tool}, args...), os.Environ()) //nolint:gosec // as above
	}
	return fmt.Errorf("run %s: %w", shell.Path(tool), err)
}

// admit applies the rule to a command, and records a refusal.
func (s settings) admit(c command) error {
	var p program
	p.add(c, 1)
	var refusal *Refusal
	for _, c := range p.commands {
		refusal = cmp.Or(refusal, s.Rule.check(c, true))
	}
	if refusal == nil {
		return nil
	}
	refusal.Role = s.Rule.Role
	refusal.Place = "it"
	file, err := os.OpenFile(s.Record, os.O_WRONLY|os.O_APPEND, 0)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(refusal), file.Close())
	}
	return errors.Join(fmt.Errorf("%w: it %s", ErrRefused, refusal.Finding), err) // the result has the remedy
}

// readBatch returns the commands that sftp will read. If they come from standard input, it replaces that with a copy.
func readBatch(args []string) (string, error) {
	found, operands := copyOptions("sftp").cut(args)
	if batch := found["b"]; IsRegularFile(batch) && !strings.HasPrefix(batch, "/dev/") {
		return readStart(batch, maxScriptBytes), nil
	}
	readsStdin := found["b"] == "-" || found["b"] == "/dev/stdin" || !found.has("b") && len(operands) == 1
	if !readsStdin {
		return "", nil
	}
	file, err := os.CreateTemp("", "etcd-drill-")
	if err != nil {
		return "", err
	}
	defer file.Close() //nolint:errcheck // standard input keeps it open
	var batch strings.Builder
	_, copyErr := io.Copy(io.MultiWriter(file, &batch), os.Stdin)
	_, seekErr := file.Seek(0, io.SeekStart)
	return batch.String(), errors.Join(copyErr, seekErr, os.Remove(file.Name()), unix.Dup2(int(file.Fd()), 0)) //nolint:gosec // a descriptor
}
