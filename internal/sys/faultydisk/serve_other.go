//go:build !linux

package faultydisk

import (
	"errors"
	"io"
)

var errRequiresLinux = errors.New("the FUSE file system requires Linux")

// Unable returns the reason why this machine cannot mount faulty disks.
func Unable() error { return errRequiresLinux }

// Serve always fails on this platform.
func Serve(string, string, string, io.Reader, io.Writer) error { return errRequiresLinux }

// Unmount does nothing on this platform.
func Unmount(string) error { return nil }

// ServeShared always fails on this platform.
func ServeShared(string, string, string, io.Reader, io.Writer) error { return errRequiresLinux }
