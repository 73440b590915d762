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
)

// Client asks the program in one pod.
type Client struct{ http *http.Transport }

// NewClient returns a client whose connections are those of RelayCommand.
func NewClient(dial func(ctx context.Context) (net.Conn, error)) *Client {
	return &Client{&http.Transport{
		WriteBufferSize: 256 << 10, // every write becomes a message of its own on the way
		DialContext:     func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
	}}
}

// Close gives back the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// ask returns the answer to a request. A body that is no io.Reader is sent as JSON. A missing file is an error wrapping fs.ErrNotExist.
func (c *Client) ask(ctx context.Context, method, path, name string, body any) (*http.Response, error) {
	var content io.Reader
	if stream, ok := body.(io.Reader); ok {
		content = io.NopCloser(stream) // it is the caller's to close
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
	answer, err := c.http.RoundTrip(request)
	if ctx.Err() != nil {
		if err == nil {
			err = answer.Body.Close()
		}
		return nil, errors.Join(context.Cause(ctx), err)
	}
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == http.StatusOK {
		return answer, nil
	}
	text, err := io.ReadAll(answer.Body)
	if err := errors.Join(err, answer.Body.Close()); err != nil {
		return nil, err
	}
	said := strings.TrimSpace(string(text))
	if answer.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%w: %s", fs.ErrNotExist, said)
	}
	return nil, errors.New(said)
}

// send sends a request that has an empty answer.
func (c *Client) send(ctx context.Context, method, path, name string, body any) error {
	answer, err := c.ask(ctx, method, path, name, body)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}

// read is ask for answers in JSON.
func (c *Client) read(ctx context.Context, method, path string, body any, value any) error {
	answer, err := c.ask(ctx, method, path, "", body)
	if err != nil {
		return err
	}
	return errors.Join(json.NewDecoder(answer.Body).Decode(value), answer.Body.Close())
}

// List returns the names of all files in the data directory; none if there is no directory.
func (c *Client) List(ctx context.Context) (names []string, err error) {
	return names, c.read(ctx, http.MethodGet, "/list", nil, &names)
}

// Fetch writes the content of a file of the data directory. One that is not there is an error wrapping fs.ErrNotExist.
func (c *Client) Fetch(ctx context.Context, name string, w io.Writer) error {
	answer, err := c.ask(ctx, http.MethodGet, "/file", name, nil)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, answer.Body)
	return errors.Join(err, answer.Body.Close())
}

// Put writes a file of the data directory.
func (c *Client) Put(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/file", name, content)
}

// Unlink deletes the data directory under whoever works in it.
func (c *Client) Unlink(ctx context.Context) error {
	return c.send(ctx, http.MethodDelete, "/data", "", nil)
}

// SendInput places what the next program of Run reads, at InputPath.
func (c *Client) SendInput(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/input", name, content)
}

// SendProgram places a program, which is found before those of the image.
func (c *Client) SendProgram(ctx context.Context, name string, content io.Reader) error {
	return c.send(ctx, http.MethodPut, "/program", name, content)
}

// Run runs a program beside the data, passes on what it prints, and returns its exit code. The program ends with the context.
func (c *Client) Run(ctx context.Context, command []string, output io.Writer) (code int, err error) {
	answer, err := c.ask(ctx, http.MethodPost, "/run", "", command)
	if err != nil {
		return 0, err
	}
	_, err = io.Copy(output, answer.Body)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err = errors.Join(err, answer.Body.Close()); err != nil {
		return 0, err
	}
	return strconv.Atoi(answer.Trailer.Get(codeTrailer))
}

// Start starts etcd. It finds the files in FilesDir.
func (c *Client) Start(ctx context.Context, args []string, files map[string][]byte) error {
	return c.send(ctx, http.MethodPost, "/start", "", startRequest{args, files})
}

// Signal signals etcd.
func (c *Client) Signal(ctx context.Context, signal syscall.Signal) error {
	return c.send(ctx, http.MethodPost, "/signal", strconv.Itoa(int(signal)), nil)
}

// Exit returns when etcd has ended.
func (c *Client) Exit(ctx context.Context) (exit Exit, err error) {
	return exit, c.read(ctx, http.MethodGet, "/exit", nil, &exit)
}

// Packets does what package packets does, in the network of the pod.
func (c *Client) Packets(ctx context.Context, request, answer any) error {
	return c.read(ctx, http.MethodPost, "/packets", request, answer)
}
