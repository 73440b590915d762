// Package initdir makes the copies of a test binary run their init functions in the test's directory.
//
// A test binary includes the packages of the user's application. Their init functions run before a copy can tell that it was started as a
// member or a tool, and may read files relative to the test's directory.
//
// This package must import only syscall. Go initializes packages in the order of their import paths as soon as their imports are
// initialized (https://go.dev/ref/spec#Program_initialization), so it then precedes os, and thus every package that can open a file.
package initdir

import "syscall"

// Variable is the environment variable that holds the test's directory. It does not start with ETCD, because members lose such variables.
const Variable = "TEST_DIR_OF_ETCD_DRILL"

// origin is the directory in which the process was started, or empty if the process has not left it.
var origin = enter() //nolint:gochecknoglobals // it is set once, before other packages are initialized

// enter changes to the test's directory, and returns the previous one. If that is impossible, the process stays where it is, which is
// enough for most test binaries.
func enter() string {
	dir, _ := syscall.Getenv(Variable)
	previous, err := syscall.Getwd()
	if err != nil || dir == "" || syscall.Chdir(dir) != nil {
		return ""
	}
	return previous
}

// Leave returns to the directory in which the process was started. A binary that imports this package must call it before it does its work.
func Leave() error {
	if origin == "" {
		return nil
	}
	return syscall.Chdir(origin)
}
