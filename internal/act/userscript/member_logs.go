package userscript

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

// MemberLogs returns the paths of the logs that a runbook has put into the work directory, or in or next to a data directory.
func MemberLogs(workDir string, members []Member) (paths []string) {
	dirs := []string{workDir}
	for _, m := range members {
		dirs = append(dirs, filepath.Dir(m.DataDir), m.DataDir)
	}
	for _, dir := range dirs {
		paths = slices.Concat(paths, glob.In(dir, "*.log"), glob.In(dir, "*.out"), glob.In(dir, "*.err"))
	}
	return paths
}

// MaskLog masks the secrets in a log whose writers have exited, and truncates its long lines. It removes the log if that fails. It leaves
// links and binary files alone, because they may be the user's data.
func MaskLog(path string, mask *secret.Masker) error {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // there is no log
	}
	if err := replaceWithMasked(path, mask); err != nil {
		return os.Remove(path)
	}
	return nil
}

func replaceWithMasked(path string, mask *secret.Masker) error {
	log, err := os.Open(path)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // read-only
	lines := bufio.NewReader(log)
	if head, _ := lines.Peek(lines.Size()); bytes.Contains(head, []byte{0}) { // readLine repeats the error
		return nil
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".masked-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // it has been renamed, unless there is an error
	masked := bufio.NewWriter(file)
	for output := mask.NewOutput(); err == nil; {
		var line string
		var truncated bool
		line, truncated, _, err = readLine(lines)
		if line = output.Mask(line); truncated {
			line = markTruncated(line, mask)
		}
		_, _ = masked.WriteString(line) // Flush reports the error
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err := errors.Join(err, masked.Flush(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
