// Package kubeclient sends requests to the API server of a Kubernetes cluster. It finds the server and the credentials as kubectl does.
package kubeclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// Client sends requests to one API server. It is safe for concurrent use.
type Client struct {
	// Server is the URL of the API server.
	Server string
	// Namespace is the one that the kubeconfig or the pod of this program names, or else "default".
	Namespace string

	http *http.Client
}

// The types of what is sent.
const (
	JSON       = "application/json"
	MergePatch = "application/merge-patch+json"
)

// StatusError is an answer that is not a success.
type StatusError struct {
	Code    int
	Message string // of the API server
	Text    string // the whole answer
}

// Error returns the message of the API server.
func (s *StatusError) Error() string { return fmt.Sprintf("%s (%d)", s.Message, s.Code) }

func statusError(code int, text []byte) error {
	var said struct{ Message string }
	if json.Unmarshal(text, &said) != nil || said.Message == "" {
		said.Message = http.StatusText(code)
	}
	return &StatusError{Code: code, Message: said.Message, Text: string(text)}
}

// IsStatus reports whether an error wraps a StatusError with this code.
func IsStatus(err error, code int) bool {
	var status *StatusError
	return errors.As(err, &status) && status.Code == code
}

// Get reads an answer in JSON.
func (c *Client) Get(ctx context.Context, path string, into any) error {
	answer, err := c.Send(ctx, http.MethodGet, path, "", nil)
	if err == nil {
		err = json.Unmarshal(answer, into)
	}
	return err
}

// busyWithin bounds how long a request is repeated. A server is also busy for ever if it cannot fill its cache of a resource.
const busyWithin = 5 * time.Second

// Send sends a request with a body of this type, and again if the server is busy, for a few seconds. It returns the answer. One that is
// not a success is a StatusError.
func (c *Client) Send(ctx context.Context, method, path, kind string, body []byte) ([]byte, error) {
	for began := time.Now(); ; {
		answer, err := c.once(ctx, method, path, kind, body)
		if !IsStatus(err, http.StatusTooManyRequests) || time.Since(began) > busyWithin {
			return answer, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (c *Client) once(ctx context.Context, method, path, kind string, body []byte) ([]byte, error) {
	answer, err := c.Open(ctx, method, path, kind, body)
	if err != nil {
		return nil, err
	}
	defer answer.Close() //nolint:errcheck // it was read
	return io.ReadAll(io.LimitReader(answer, maxAnswer))
}

// maxAnswer bounds an answer: a page of 500 of the largest objects that etcd takes by default.
const maxAnswer = 1 << 30

// Open is Send for an answer that is read while it comes. It sends the request once.
func (c *Client) Open(ctx context.Context, method, path, kind string, body []byte) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.Server+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", JSON)
	if kind != "" {
		request.Header.Set("Content-Type", kind)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 == 2 {
		return response.Body, nil
	}
	defer response.Body.Close() //nolint:errcheck // it was read
	text, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	return nil, errors.Join(statusError(response.StatusCode, text), err)
}
