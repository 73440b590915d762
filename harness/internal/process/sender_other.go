//go:build !linux

package process

import (
	"errors"
	"net"
)

// lookUpSocket is a socketLookup that always fails, because only Linux has sock_diag.
func lookUpSocket(_, _ *net.TCPAddr) (uint64, error) { return 0, errors.ErrUnsupported }
