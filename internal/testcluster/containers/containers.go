// Package containers describes a container engine and the failures to reach it, without linking its client.
package containers

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// ErrConfig indicates that a file of the Docker CLI is corrupt or unreadable, so that it is unknown which engine the user has selected.
var ErrConfig = errors.New("cannot read the Docker configuration")

// ErrNoEngine indicates that no container engine responds at the configured address.
var ErrNoEngine = errors.New("no container engine is available")

// ErrNotPermitted indicates that the current user has no permission to use the container engine.
var ErrNotPermitted = errors.New("this user is not permitted to use the container engine")

// ConnectError describes a failure to connect to the container engine.
type ConnectError struct {
	Host  string // the address that was tried
	Kind  error  // ErrNoEngine or ErrNotPermitted; nil for any other reason
	Cause error
	Hint  string // the remedy; empty if Kind is nil
}

// Error returns a message with the address, the cause and the hint, if there is one.
func (e *ConnectError) Error() string {
	if e.Kind == nil {
		return fmt.Sprintf("connect to engine at %s: %v", e.Host, e.Cause)
	}
	return e.Parts().Problem + "; " + e.Hint
}

// Parts separates the hint.
func (e *ConnectError) Parts() problem.Parts {
	if e.Kind == nil {
		return problem.Parts{}
	}
	return problem.Parts{Problem: fmt.Sprintf("connect to engine at %s: %v: %v", e.Host, e.Kind, e.Cause), Next: problem.Sentence(e.Hint)}
}

// Unwrap returns the kind and the cause.
func (e *ConnectError) Unwrap() []error {
	if e.Kind == nil {
		return []error{e.Cause}
	}
	return []error{e.Kind, e.Cause}
}

// Facts describes a container engine, for "etcd-drill doctor".
type Facts struct {
	Host   string // the engine's address
	Name   string // for example "docker 20.10.24"
	API    string // the negotiated API version
	OS     string // the operating system of its containers
	Arch   string // the architecture of its containers
	Cgroup string // "1" or "2"; empty if unknown
}

// Engine is the part of the container runtime that the commands use directly.
type Engine interface {
	Facts(ctx context.Context) (Facts, error)
	Present(ctx context.Context) (string, error)
	PlatformMismatch(ctx context.Context) (string, error)
	ProbeFaultyDisks(ctx context.Context) error
}
