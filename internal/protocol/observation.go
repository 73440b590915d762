package protocol

import (
	"context"
	"io"
)

// ReadObservation is Read for an observation, which "cleanup" also ends.
func ReadObservation(in io.Reader, ended func(cause error)) <-chan Request {
	return read(in, ended, finish, cleanup)
}

// AwaitEnd sends the first line of an observation, and waits until the test ends it. It reports whether the test did so from its cleanup.
// The caller sends the last line.
func AwaitEnd(ctx context.Context, requests <-chan Request, out *Output) (inCleanup bool, err error) {
	var response Response
	for {
		if err := out.Send(ctx, response); err != nil {
			return false, err
		}
		select {
		case <-ctx.Done():
			return false, context.Cause(ctx)
		case request := <-requests:
			if request.Step == finish || request.Step == cleanup {
				return request.Step == cleanup, nil
			}
		}
		response.Error = `observe runs no steps. Send "finish" or "cleanup"`
	}
}
