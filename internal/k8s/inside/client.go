package inside

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Client sends requests to the agent in one pod.
type Client struct{ transport *http.Transport }

// NewClient returns a client that connects with dial, which should run RelayCommand in the pod.
func NewClient(dial func(ctx context.Context) (net.Conn, error)) *Client {
	return &Client{transport: &http.Transport{
		WriteBufferSize: 256 << 10, // each write becomes a separate message in the tunnel
		DialContext:     func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
	}}
}

// Close closes the client's idle connections.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// do sends a request and returns the response. name is sent as a query parameter and is usually a file name. The body is sent as JSON
// unless it is an io.Reader. For a missing file, the error wraps fs.ErrNotExist.
func (c *Client) do(ctx context.Context, method, path, name string, body any) (*http.Response, error) {
	var content io.Reader
	if stream, ok := body.(io.Reader); ok {
		content = io.NopCloser(stream) // the caller closes the stream
	} else if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		content = bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://pod"+path+"?name="+url.QueryEscape(name), content)
	if err != nil {
		return nil, err
	}
	response, err := c.transport.RoundTrip(request)
	if ctx.Err() != nil {
		if err == nil {
			err = response.Body.Close()
		}
		return nil, errors.Join(context.Cause(ctx), err)
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response, nil
	}
	text, err := bounded.ReadAll(response.Body, bounded.Record)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return nil, err
	}
	message := strings.TrimSpace(string(text))
	if response.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%w: %s", fs.ErrNotExist, message)
	}
	return nil, errors.New(message)
}

// send sends a request whose response has no body.
func (c *Client) send(ctx context.Context, method, path, name string, body any) error {
	response, err := c.do(ctx, method, path, name, body)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// doJSON sends a request and decodes the JSON response into value.
func (c *Client) doJSON(ctx context.Context, method, path string, body any, value any) error {
	response, err := c.do(ctx, method, path, "", body)
	if err != nil {
		return err
	}
	return errors.Join(json.NewDecoder(response.Body).Decode(value), response.Body.Close())
}

// List returns the names of all files in the data directory, or none if it does not exist.
func (c *Client) List(ctx context.Context) (names []string, err error) {
	err = c.doJSON(ctx, http.MethodGet, "/list", nil, &names)
	return names, err
}

// Fetch writes the contents of a file in the data directory to w. If the file does not exist, the error wraps fs.ErrNotExist.
func (c *Client) Fetch(ctx context.Context, name string, w io.Writer) error {
	response, err := c.do(ctx, http.MethodGet, "/file", name, nil)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, response.Body)
	return errors.Join(err, response.Body.Close())
}

// Put writes a file in the data directory.
func (c *Client) Put(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/file", name, content)
}

// Unlink removes the data directory, even while etcd is running.
func (c *Client) Unlink(ctx context.Context) error {
	return c.send(ctx, http.MethodDelete, "/data", "", nil)
}

// SendInput uploads the input file for the next Run to InputPath(name).
func (c *Client) SendInput(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/input", name, content)
}

// SendProgram uploads a binary, which takes precedence over the image's binary of the same name.
func (c *Client) SendProgram(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/program", name, content)
}

// Run runs a command in the member's container, copies its output and returns its exit code. The command is killed when ctx is done.
func (c *Client) Run(ctx context.Context, command []string, output io.Writer) (code int, err error) {
	response, err := c.do(ctx, http.MethodPost, "/run", "", command)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(output, response.Body)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return 0, err
	}
	return strconv.Atoi(response.Trailer.Get(codeTrailer))
}

// Start writes the files to FilesDir and starts etcd.
func (c *Client) Start(ctx context.Context, args []string, files map[string][]byte) error {
	return c.StartWithEnv(ctx, args, nil, files)
}

// StartWithEnv is like Start, and adds variables of the form NAME=VALUE to etcd's environment.
func (c *Client) StartWithEnv(ctx context.Context, args, env []string, files map[string][]byte) error {
	return c.send(ctx, http.MethodPost, "/start", "", startRequest{Args: args, Env: env, Files: files})
}

// Signal sends a signal to etcd.
func (c *Client) Signal(ctx context.Context, signal syscall.Signal) error {
	return c.send(ctx, http.MethodPost, "/signal", strconv.Itoa(int(signal)), nil)
}

// Exit waits for etcd to exit and returns its exit status.
func (c *Client) Exit(ctx context.Context) (exit Exit, err error) {
	err = c.doJSON(ctx, http.MethodGet, "/exit", nil, &exit)
	return exit, err
}

// Packets executes a packets.Request in the pod's network namespace and decodes the packets.Answer into response.
func (c *Client) Packets(ctx context.Context, request, response any) error {
	return c.doJSON(ctx, http.MethodPost, "/packets", request, response)
}
