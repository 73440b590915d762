package tcpproxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

// request is a message to Serve. Without a delay, it only asks for the response.
type request struct {
	Delay *Delay `json:"delay,omitempty"`
}

// response is the reply to a request.
type response struct {
	Delayed int `json:"delayed"`
}

// Serve runs a proxy from one address to another for a Remote in a different process. It returns when in is closed.
func Serve(ctx context.Context, address, server string, in io.Reader, out io.Writer) (err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	proxy := Start(listener, server)
	defer func() { err = errors.Join(err, proxy.Close()) }()
	for requests := json.NewDecoder(in); ; {
		var req request
		if err := requests.Decode(&req); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if req.Delay != nil {
			proxy.SetDelay(*req.Delay)
		}
		if err := json.NewEncoder(out).Encode(response{Delayed: proxy.Delayed()}); err != nil {
			return err
		}
	}
}

// Remote controls a proxy that Serve runs. It is safe for concurrent use.
type Remote struct {
	mu        sync.Mutex
	requests  *json.Encoder
	responses *json.Decoder
}

// Connect returns a Remote for the input and output of Serve, once that listens.
func Connect(in io.Writer, out io.Reader) (*Remote, error) {
	r := &Remote{requests: json.NewEncoder(in), responses: json.NewDecoder(out)}
	_, err := r.Delayed()
	return r, err
}

// SetDelay is like Proxy.SetDelay.
func (r *Remote) SetDelay(delay Delay) error {
	_, err := r.send(request{Delay: &delay})
	return err
}

// Delayed is like Proxy.Delayed.
func (r *Remote) Delayed() (int, error) {
	resp, err := r.send(request{})
	return resp.Delayed, err
}

func (r *Remote) send(req request) (resp response, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err = r.requests.Encode(req); err == nil {
		err = r.responses.Decode(&resp)
	}
	if err != nil {
		return resp, fmt.Errorf("the proxy for network latency has exited: %w", err)
	}
	return resp, nil
}
