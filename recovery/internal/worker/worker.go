// Package worker implements the worker process, which opens untrusted databases and WALs so that a crash does not affect the parent
// process. The parent sends one Request and receives one Response.
package worker

import (
	"fmt"
	"io"
	"os"
)

// Serve implements offline.Serve.
func Serve(stdin io.Reader, stdout io.Writer) error {
	var req Request
	if err := Decode(stdin, &req); err != nil {
		return fmt.Errorf("read request: %w", err)
	}
	go ExitOnEOF(stdin)
	resp, err := handle(req)
	resp.Failure = failureOf(err)
	if err := Encode(stdout, resp); err != nil {
		return fmt.Errorf("write response: %w", err)
	}
	return nil
}

// ExitOnEOF exits the process when stdin is closed, which happens when the parent exits.
func ExitOnEOF(stdin io.Reader) {
	_, _ = io.Copy(io.Discard, stdin)
	os.Exit(1)
}

// handle performs the task in a request.
func handle(req Request) (Response, error) {
	switch {
	case req.Check != nil:
		source, err := check(*req.Check)
		resp := Response{Source: source}
		if source != nil {
			resp.LeasedExamples = source.LeasedExamples
		}
		return resp, err
	case req.Extract != nil:
		contents, err := extract(*req.Extract)
		return Response{Contents: contents}, err
	case req.Peek != nil:
		return peek(*req.Peek)
	case req.Lookup != nil:
		found, err := lookup(*req.Lookup)
		return Response{Found: found}, err
	case req.Readdress != nil:
		replaced, err := readdress(*req.Readdress)
		return Response{Replaced: replaced}, err
	default:
		return Response{}, fmt.Errorf("serve: the request contains no task")
	}
}
