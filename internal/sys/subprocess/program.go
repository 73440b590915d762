package subprocess

import (
	"io/fs"
	"os"
	"syscall"
)

// WriteProgram is os.WriteFile for a file that will be run. It keeps other goroutines from starting a process while the file is open.
// That process would inherit the descriptor until its exec, and Linux refuses to run a file that is open for writing ("text file busy").
func WriteProgram(path string, content []byte, mode fs.FileMode) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, content, mode)
}
