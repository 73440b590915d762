package subprocess

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
)

func TestProgramRunsWhileOthersStart(t *testing.T) {
	dir := t.TempDir()
	var wg sync.WaitGroup
	for writer := range 8 {
		wg.Go(func() {
			path := filepath.Join(dir, strconv.Itoa(writer))
			for range 40 {
				if err := WriteProgram(path, []byte("#!/bin/sh\n"), 0o700); err != nil {
					t.Error(err)
				}
				if err := exec.CommandContext(t.Context(), path).Run(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
}
