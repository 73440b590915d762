package spec

import (
	"errors"
	"path/filepath"
	"strings"
)

// BackupName names the program of a backup command for people.
func BackupName(command string) string {
	if words := strings.Fields(command); len(words) > 1 {
		command = words[0]
	}
	return filepath.Base(command)
}

// ProgramOf returns the program that a flag names, with its arguments. It takes what a runbook can be, see RunbookProgram.
func ProgramOf(flag, command string) ([]string, error) {
	words, err := RunbookProgram(command)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "--runbook", flag))
	}
	return words, nil
}
