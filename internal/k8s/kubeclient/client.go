// Package kubeclient sends requests to a Kubernetes API server. It finds the server and the credentials in the same way as kubectl.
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
	// Namespace is the namespace from the kubeconfig or of the pod that this process runs in, or else "default".
	Namespace string

	http *http.Client
}

// Content types for request bodies.
const (
	JSON       = "application/json"
	MergePatch = "application/merge-patch+json"
)

// StatusError is a response with a status code outside 2xx.
type StatusError struct {
	Code    int
	Message string // the API server's message
	Text    string // the complete response body
}

// Error returns the API server's message and the status code.
func (s *StatusError) Error() string { return fmt.Sprintf("%s (%d)", s.Message, s.Code) }

func statusError(code int, text []byte) error {
	var status struct{ Message string }
	if json.Unmarshal(text, &status) != nil || status.Message == "" {
		status.Message = http.StatusText(code)
	}
	return &StatusError{Code: code, Message: status.Message, Text: string(text)}
}

// IsStatus reports whether an error wraps a StatusError with this code.
func IsStatus(err error, code int) bool {
	var status *StatusError
	return errors.As(err, &status) && status.Code == code
}

// Get sends a GET request and decodes the JSON response into result.
func (c *Client) Get(ctx context.Context, path string, result any) error {
	data, err := c.Send(ctx, http.MethodGet, path, "", nil)
	if err == nil {
		err = json.Unmarshal(data, result)
	}
	return err
}

// retryTimeout limits how long a throttled request is retried. A server that cannot fill its cache for a resource throttles forever.
const retryTimeout = 5 * time.Second

// Send sends a request and returns the response body. It retries for a few seconds while the server responds with 429 Too Many Requests.
// An unsuccessful response is returned as a *StatusError.
func (c *Client) Send(ctx context.Context, method, path, contentType string, body []byte) ([]byte, error) {
	for start := time.Now(); ; {
		data, err := c.sendOnce(ctx, method, path, contentType, body)
		if !IsStatus(err, http.StatusTooManyRequests) || time.Since(start) > retryTimeout {
			return data, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (c *Client) sendOnce(ctx context.Context, method, path, contentType string, body []byte) ([]byte, error) {
	stream, err := c.Open(ctx, method, path, contentType, body)
	if err != nil {
		return nil, err
	}
	defer stream.Close() //nolint:errcheck // read-only
	return io.ReadAll(io.LimitReader(stream, maxResponseBytes))
}

// maxResponseBytes limits a response body. It fits a page of 500 objects of etcd's default maximum size.
const maxResponseBytes = 1 << 30

// Open is like Send, but returns the response body as a stream and does not retry. The caller must close the stream.
func (c *Client) Open(ctx context.Context, method, path, contentType string, body []byte) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.Server+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", JSON)
	if contentType != "" {
		request.Header.Set("Content-Type", contentType)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 == 2 {
		return response.Body, nil
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	return nil, errors.Join(statusError(response.StatusCode, text), err)
}
