package userscript

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// Game is what the players of a game day get.
type Game struct {
	Handover
	// Dir holds the files for OpenShell and NextHint.
	Dir string
	// Broken is the time since which clients cannot write.
	Broken time.Time
	// Writable is closed when a client can write again.
	Writable <-chan struct{}
}

// The files of a game, in its Dir.
const (
	environmentFile = "environment"  // the variables of a player's shell, one in a line
	commandsFile    = "commands.log" // what players have typed, as history prints it
	hintsFile       = "hints.json"
)

// WriteEnvironment writes the variables of the players' shells to the folder of the game.
func WriteEnvironment(game string, env []string) error {
	text := strings.Join(env, "\n") + "\n"
	if err := os.WriteFile(filepath.Join(game, environmentFile), []byte(text), 0o600); err != nil {
		return fmt.Errorf("write environment: %w", err)
	}
	return nil
}

// KeepCommands copies the commands of the players from the folder of the game to that of the run, and returns them.
func KeepCommands(game, folder string) ([]Typed, error) {
	typed, err := os.ReadFile(filepath.Join(game, commandsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // nobody has joined the game day
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, commandsFile), typed, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("keep commands: %w", err)
	}
	return readCommands(string(typed)), nil
}

// Shell is what a player's shell needs.
type Shell struct {
	Environment []string
	// Commands is the file to which the shell appends every command, as bash's history prints it with HISTTIMEFORMAT="%s ".
	Commands string
}

// OpenShell reads the game in this folder.
func OpenShell(dir string) (Shell, error) {
	text, err := os.ReadFile(filepath.Join(dir, environmentFile))
	if err != nil {
		return Shell{}, fmt.Errorf("join: %w", err)
	}
	return Shell{
		Environment: strings.Split(strings.TrimSpace(string(text)), "\n"), Commands: filepath.Join(dir, commandsFile),
	}, nil
}

// NextHint returns the next hint of the game in this folder, or the last one again, and whether there are more. The hint is added to the
// commands of the players.
func NextHint(dir string) (hint string, more bool, err error) {
	var hints []string
	path := filepath.Join(dir, hintsFile)
	if err := artifacts.ReadJSON(path, &hints); err != nil {
		return "", false, err
	}
	record, err := os.OpenFile(filepath.Join(dir, commandsFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return "", false, err
	}
	defer record.Close() //nolint:errcheck // a missing line does no harm
	if _, err := fmt.Fprintf(record, "0 %d etcd-drill gameday hint\n", time.Now().Unix()); err != nil {
		return "", false, err
	}
	if len(hints) == 1 {
		return hints[0], false, nil
	}
	return hints[0], true, artifacts.WriteJSON(path, hints[1:])
}

// Typed is a command of a player.
type Typed struct {
	At time.Time
	// Text is the command up to its first flag, without the folder of its program.
	Text string
}

// readCommands reads the commands of the players, each once.
func readCommands(typed string) (all []Typed) {
	last := ""
	for line := range strings.Lines(typed) {
		number, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		seconds, command, _ := strings.Cut(strings.TrimSpace(rest), " ")
		at, err := strconv.ParseInt(seconds, 10, 64)
		if err != nil || number+seconds == last { // an empty line at the prompt repeats the last command
			continue
		}
		last = number + seconds
		all = append(all, Typed{At: time.Unix(at, 0), Text: shortened(command)})
	}
	return all
}

// shortened returns the command up to its first flag, without the variables before it and the folder of its program.
func shortened(command string) string {
	words := strings.Fields(command)
	for len(words) > 1 && strings.Contains(words[0], "=") {
		words = words[1:]
	}
	if len(words) == 0 {
		return "a command"
	}
	words[0] = filepath.Base(words[0])
	for i, word := range words {
		if strings.HasPrefix(word, "-") || i == 3 {
			return strings.Join(words[:i], " ")
		}
	}
	return strings.Join(words, " ")
}
