package spec

import (
	"path/filepath"
	"strings"
)

// CommandName returns the short name of a user's command, for messages.
func CommandName(command string) string {
	if words := strings.Fields(command); len(words) > 1 {
		command = words[0]
	}
	return filepath.Base(command)
}
