package harness

import "errors"

// ErrRuntime indicates that the runtime failed to manage a member, for example to create its node, wait for its exit or look up its
// address. It implies nothing about etcd or the member's data.
var ErrRuntime = errors.New("the runtime failed")
