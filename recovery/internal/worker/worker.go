// Package worker is the side of the worker process: it opens databases and logs, on copies that are its own. With recovery/dataset it
// is the only importer of etcd's server module and of bbolt. Request and Response are the messages between worker and parent.
package worker

import (
	"fmt"
	"io"
	"os"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// Answer does what offline.Serve promises.
func Answer(stdin io.Reader, stdout, stderr io.Writer) error {
	var req Request
	if err := Decode(stdin, &req); err != nil {
		return fmt.Errorf("read request: %w", err)
	}
	go EndWith(stdin)
	resp, err := do(req, newLogger(stderr))
	resp.Failure = failureOf(err)
	if err := Encode(stdout, resp); err != nil {
		return fmt.Errorf("write response: %w", err)
	}
	return nil
}

// EndWith ends this process when the parent has ended, which closes the standard input.
func EndWith(stdin io.Reader) {
	_, _ = io.Copy(io.Discard, stdin)
	os.Exit(1)
}

// newLogger makes the logger that etcd's libraries get; without one they exit on Fatal without a word. Fatal panics
// instead of exiting, so that the reason reaches the response where it can.
func newLogger(w io.Writer) *zap.Logger {
	config := zap.NewProductionEncoderConfig()
	config.TimeKey = zapcore.OmitKey
	core := zapcore.NewCore(zapcore.NewConsoleEncoder(config), zapcore.Lock(zapcore.AddSync(w)), zapcore.InfoLevel)
	return zap.New(core, zap.WithFatalHook(zapcore.WriteThenPanic))
}

// do does one request.
func do(req Request, lg *zap.Logger) (Response, error) {
	switch {
	case req.Check != nil:
		source, err := check(*req.Check, lg)
		return Response{Source: source}, err
	case req.Extract != nil:
		contents, err := extract(*req.Extract)
		return Response{Contents: contents}, err
	case req.Peek != nil:
		return peek(*req.Peek)
	default:
		return Response{}, fmt.Errorf("serve: the request holds no task")
	}
}
