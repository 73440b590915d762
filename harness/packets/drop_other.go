//go:build !linux

package packets

import "errors"

var errLinux = errors.New("dropping packets is only supported on Linux")

func drop(Rules) error { return errLinux }

func dropped() (uint64, error) { return 0, errLinux }
