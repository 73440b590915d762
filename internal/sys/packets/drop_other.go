//go:build !linux

package packets

import "errors"

var errRequiresLinux = errors.New("dropping packets is only supported on Linux")

func drop(Rules) error { return errRequiresLinux }

func countDropped() (uint64, error) { return 0, errRequiresLinux }

func reset([]uint16) error { return errRequiresLinux }
