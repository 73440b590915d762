package userscript

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// Game describes a game day in progress to its players.
type Game struct {
	Handover
	// Dir is the game directory, which holds the files that OpenShell and NextHint read.
	Dir string
	// Broken is the time at which the cluster stopped accepting writes.
	Broken time.Time
	// Writable is closed when the cluster accepts writes again.
	Writable <-chan struct{}
}

// The files in the game directory.
const (
	environmentFile = "environment"  // the variables for a player's shell, one per line
	commandsFile    = "commands.log" // the players' commands, in the format of bash's history builtin
	hintsFile       = "hints.json"
)

// WriteEnvironment writes the variables for the players' shells to the game directory.
func WriteEnvironment(gameDir string, env []string) error {
	text := strings.Join(env, "\n") + "\n"
	if err := os.WriteFile(filepath.Join(gameDir, environmentFile), []byte(text), 0o600); err != nil {
		return fmt.Errorf("write environment: %w", err)
	}
	return nil
}

// SaveCommands copies the players' command log from the game directory to the run directory, without secrets, and returns the commands.
func SaveCommands(gameDir, runDir string) ([]PlayerCommand, error) {
	history, err := bounded.ReadFile(filepath.Join(gameDir, commandsFile), bounded.Record)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // no player has joined
	}
	history = []byte(new(secret.Masker).Learn(os.Environ(), nil).Mask(string(history)))
	if err == nil {
		err = os.WriteFile(filepath.Join(runDir, commandsFile), history, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("save command log: %w", err)
	}
	return parseCommands(string(history)), nil
}

// SavedCommands returns the commands that SaveCommands has copied to the run directory, as they were typed.
func SavedCommands(runDir string) (typed []string) {
	history, _ := bounded.ReadFile(filepath.Join(runDir, commandsFile), bounded.Record) // it is missing if no player has joined
	for _, command := range parseCommands(string(history)) {
		typed = append(typed, command.typed)
	}
	return typed
}

// Shell holds the settings for a player's shell.
type Shell struct {
	Environment []string
	// Commands is the file to which the shell appends every command, as bash's history prints it with HISTTIMEFORMAT="%s ".
	Commands string
}

// OpenShell reads the shell settings from a game directory.
func OpenShell(dir string) (Shell, error) {
	text, err := bounded.ReadFile(filepath.Join(dir, environmentFile), bounded.Record)
	if err != nil {
		return Shell{}, fmt.Errorf("join game day: %w", err)
	}
	return Shell{
		Environment: strings.Split(strings.TrimSpace(string(text)), "\n"),
		Commands:    filepath.Join(dir, commandsFile),
	}, nil
}

// NextHint returns the next hint from a game directory, and whether more hints remain. Once all hints are used, it repeats the last one.
// The request is recorded in the players' command log.
func NextHint(dir string) (hint string, more bool, err error) {
	var hints []string
	path := filepath.Join(dir, hintsFile)
	if err := artifacts.ReadJSON(path, &hints); err != nil {
		return "", false, err
	}
	log, err := os.OpenFile(filepath.Join(dir, commandsFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return "", false, err
	}
	defer log.Close() //nolint:errcheck // a missing line does no harm
	// The line has the format of bash's history: entry number, Unix time and command. No shell ran it, so its number is 0.
	if _, err := fmt.Fprintf(log, "0 %d etcd-drill gameday hint\n", time.Now().Unix()); err != nil {
		return "", false, err
	}
	if len(hints) == 1 {
		return hints[0], false, nil
	}
	return hints[0], true, artifacts.WriteJSON(path, hints[1:])
}

// PlayerCommand is a command that a player ran.
type PlayerCommand struct {
	At time.Time
	// Text is the command in abbreviated form: at most three words, without flags or the binary's directory. An ellipsis replaces the rest.
	Text string

	typed string // the whole command
}

// historyEntry matches the start of an entry in the command log: its number and its time. Other lines continue the previous command.
var historyEntry = regexp.MustCompile(`(?m)^ *(\d+)\*? +(\d{10}) `)

// parseCommands parses the command log, whose entries have the form "NUMBER UNIX_SECONDS COMMAND". It drops repeated entries, because
// pressing Enter at an empty prompt logs the previous command again.
func parseCommands(history string) (commands []PlayerCommand) {
	texts := historyEntry.Split(history, -1)[1:]
	seen := map[string]bool{}
	for i, match := range historyEntry.FindAllStringSubmatch(history, -1) {
		typed := strings.TrimSpace(texts[i])
		if seen[match[0]+typed] {
			continue
		}
		seen[match[0]+typed] = true
		at, _ := strconv.ParseInt(match[2], 10, 64) // ten digits
		commands = append(commands, PlayerCommand{At: time.Unix(at, 0), Text: abbreviate(typed), typed: typed})
	}
	return commands
}

// maxCommandWords is the maximum length of an abbreviated command. It fits "etcdutl snapshot restore".
const maxCommandWords = 3

// abbreviate returns the words of a command up to its first flag, but at most maxCommandWords. It drops leading variable assignments and
// the binary's directory.
func abbreviate(command string) string {
	words := strings.Fields(command)
	for len(words) > 1 && strings.Contains(words[0], "=") {
		words = words[1:]
	}
	if len(words) == 0 {
		return "a command"
	}
	words[0] = filepath.Base(words[0])
	for i, word := range words {
		if strings.HasPrefix(word, "-") || i == maxCommandWords {
			return strings.Join(append(words[:i], "…"), " ")
		}
	}
	return strings.Join(words, " ")
}
