// Package login interprets the errors of a login with a password.
package login

import (
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/status"
)

// noPasswordUser is the text of an error that has neither a gRPC code nor a value in the client (server/auth/store.go, ErrNoPasswordUser).
const noPasswordUser = "auth: authentication failed, password was given for no password user"

// IsRejected reports whether err, or an error that it wraps, means that the user does not exist, or has a different password or none.
func IsRejected(err error) bool {
	var response interface{ GRPCStatus() *status.Status }
	return errors.Is(err, rpctypes.ErrAuthFailed) || errors.As(err, &response) && response.GRPCStatus().Message() == noPasswordUser
}
