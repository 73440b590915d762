package hostguard

import (
	"cmp"
	"context"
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

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

const (
	// standInCommand is the hidden command of a stand-in. Its arguments are the stand-in's path and the tool's arguments.
	standInCommand = "__stand-in"
	// dirVariable holds the directory of the stand-ins, for the embedded etcdctl, which a script can also reach without its PATH.
	dirVariable  = "DRILL_STAND_INS"
	settingsFile = "settings.json"
	// probe is the name of a stand-in without a tool, which only exits with exitRefused.
	probe = "etcd-drill-probe"
	// exitRefused is the exit code of a stand-in that has refused its command, and exitNotRun that of one that has failed.
	exitRefused = 64
	exitNotRun  = 126
	// stopTimeout is how long a stand-in that has refused waits for the script to be stopped, so that its next command does not run.
	stopTimeout = 5 * time.Second
)

// settings are what the stand-ins of one script know.
type settings struct {
	Rule   Rule
	Tools  map[string]string // the paths of the real tools, by name
	Record string
}

// Install creates stand-ins for the tools in a PATH, in a new subdirectory of parent. program is the path of the running binary. The
// stand-ins append their refusals to the file record, for Recorded.
//
// A tool that is not installed gets no stand-in, because a script may ask whether it exists.
func (r Rule) Install(parent, path, program, record string) (Installed, error) {
	dir, err := os.MkdirTemp(parent, "stand-ins-")
	if err != nil {
		return Installed{}, err
	}
	// A script may change to a different user, and these files have no secrets.
	write := func(name, text string) {
		file := filepath.Join(dir, name)
		err = errors.Join(err, subprocess.WriteProgram(file, []byte(text), 0o600), os.Chmod(file, 0o755)) //nolint:gosec // see above
	}
	s := settings{Rule: r, Tools: map[string]string{}, Record: record}
	for _, name := range append(guardedTools(), probe) {
		s.Tools[name] = FindTool(path, name)
		isAbsent := name != probe && s.Tools[name] == ""
		isUnguarded := r.Role != Backup && slices.Contains(storageTools(), name)
		if isAbsent || isUnguarded {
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
	return Installed{dir: dir, path: path}, err
}

// Installed is a directory of stand-ins.
type Installed struct{ dir, path string }

// Variables returns the environment variables that put the stand-ins first in the PATH.
func (i Installed) Variables() []string {
	return []string{"PATH=" + i.dir + string(os.PathListSeparator) + i.path, dirVariable + "=" + i.dir}
}

// Try runs a stand-in. A search of the PATH silently skips one that cannot run, such as one on a noexec mount, and finds the real tool.
func (i Installed) Try(ctx context.Context) error {
	err := exec.CommandContext(ctx, filepath.Join(i.dir, probe)).Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitRefused {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return problem.Next(fmt.Errorf("the script was not started, because its guard cannot run: %w", cmp.Or(err, errors.New("no response"))),
		"Keep the run on a file system that is not mounted with noexec. --out selects its directory.")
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
	text, _ := readStart(record, maxScriptBytes) // the stand-ins refuse even if the script has removed it
	line, _, isComplete := strings.Cut(text, "\n")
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
			err = s.admit(command{args: append([]string{"etcdctl"}, os.Args[1:]...)})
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
	text, err := readStart(filepath.Join(dir, settingsFile), maxScriptBytes)
	if err = cmp.Or(err, json.Unmarshal([]byte(text), &s)); err != nil {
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
	if name == probe {
		os.Exit(exitRefused)
	}
	c := command{args: append([]string{name}, args...)}
	switch {
	case name == "sftp" && !s.Rule.Permit.allows(name):
		c.input, c.hasInput, err = readBatch(args)
	case c.launched().runsInput(): // as in sudo -i
		c.input, err = copyInput()
	}
	if err != nil {
		return fmt.Errorf("read the commands for %s: %w", name, err)
	}
	if err := s.admit(c); err != nil {
		return err
	}
	if slices.Contains(hostTools(), name) || slices.Contains(storageTools(), name) {
		// It has been judged as a whole, including the ssh below it.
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
	c.env = os.Environ()
	refusal := s.Rule.checkCall(c)
	if refusal == nil {
		return nil
	}
	refusal.Role = s.Rule.Role
	refusal.Place = cmp.Or(refusal.Place, "it")
	file, err := os.OpenFile(s.Record, os.O_WRONLY|os.O_APPEND, 0)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(refusal), file.Close())
	}
	return errors.Join(fmt.Errorf("%w: %s %s", ErrRefused, refusal.Place, refusal.Finding), err) // the result has the remedy
}

// checkCall judges a call that a stand-in has received, with the code and the scripts that it runs. No stand-in will see those.
func (r Rule) checkCall(c command) (refusal *Refusal) {
	var call source
	c.isUnseen = true
	call.add(c, 1)
	for _, c := range call.commands {
		refusal = cmp.Or(refusal, r.check(c))
	}
	if refusal != nil || call.commands[0].sudo == "" {
		return refusal
	}
	sources := call.follow(nil)
	sources[len(sources)-1].commands = nil // they have been judged
	all := combine(sources)
	all.adapted = true
	return r.review(all)
}

// readBatch returns the commands that sftp will read, if they are known.
func readBatch(args []string) (batch string, isKnown bool, err error) {
	found, operands := harmless("sftp").parse(args)
	file := "-"
	if files := found["b"]; len(files) > 0 {
		file = files[len(files)-1]
	} else if len(operands) != 1 {
		return "", false, nil
	}
	switch {
	case file == "-" || file == "/dev/stdin":
		batch, err = copyInput()
	case IsRegularFile(file) && !strings.HasPrefix(file, "/dev/"):
		var data []byte
		data, err = bounded.ReadFile(file, bounded.Text)
		batch = string(data)
	default:
		return "", false, nil
	}
	return batch, true, err
}

// copyInput returns standard input, and replaces it with a copy.
func copyInput() (string, error) {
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
