package kubeclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"sync"
	"syscall"

	"github.com/coder/websocket"
)

// Channels of the port forwarding protocol for a single port. The first byte of each message is its channel, and the server starts each
// channel with the port's number (k8s.io/kubelet/pkg/cri/streaming/portforward/websocket.go).
const (
	channelData  byte = 0
	channelError byte = 1
	portBytes         = 2
)

// maxForwardedMessage limits a message from the server, which copies the pod's data in blocks of 32 KiB.
const maxForwardedMessage = 16 << 20

// ErrPortRefused means that the container runtime could not connect to a pod's port. It wraps syscall.ECONNREFUSED.
var ErrPortRefused = fmt.Errorf("%w", syscall.ECONNREFUSED)

// Forward opens a TCP connection to a port of a pod. ctx limits only the attempt to connect.
func (c *Client) Forward(ctx context.Context, namespace, pod string, port int) (*Tunnel, error) {
	path := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s/portforward?ports=%d", url.PathEscape(namespace), url.PathEscape(pod), port)
	socket, err := c.upgrade(ctx, path, "v4.channel.k8s.io")
	if err != nil {
		return nil, err
	}
	socket.SetReadLimit(maxForwardedMessage)
	near, far := net.Pipe()
	life, end := context.WithCancelCause(context.WithoutCancel(ctx))
	t := &Tunnel{Conn: near, done: life.Done(), end: end, cause: func() error { return context.Cause(life) }}
	context.AfterFunc(life, func() {
		_ = far.Close()       // never fails
		_ = socket.CloseNow() // the connection has already ended
	})
	connected := make(chan struct{})
	confirm := sync.OnceFunc(func() { close(connected) })
	go func() { end(receiveForwarded(life, socket, far, confirm)) }()
	go func() {
		if awaitConnected(life, socket) == nil { // otherwise receiveForwarded reports the reason
			confirm()
			end(ping(life, socket))
		}
	}()
	select {
	case <-connected:
		go func() { end(send(life, socket, far)) }()
		return t, nil
	case <-t.done:
		return nil, t.cause()
	case <-ctx.Done():
		end(ctx.Err())
		return nil, context.Cause(ctx)
	}
}

// awaitConnected waits until the container runtime has tried to connect to the port. The protocol reports only a failure. However, the
// server handles one message at a time, and holds a data message until the runtime reads it or gives up (Conn.handle in
// k8s.io/streaming/pkg/httpstream/wsstream). A ping that follows an empty data message is therefore answered after any failure is reported.
func awaitConnected(ctx context.Context, socket *websocket.Conn) error {
	if err := socket.Write(ctx, websocket.MessageBinary, []byte{channelData}); err != nil {
		return err
	}
	return socket.Ping(ctx)
}

// receiveForwarded copies the pod's data to output, and calls confirm before each write. It returns io.EOF if the connection was closed in
// an orderly way, and otherwise the reason why it broke.
func receiveForwarded(ctx context.Context, socket *websocket.Conn, output io.Writer, confirm func()) error {
	unread := map[byte]int{channelData: portBytes, channelError: portBytes}
	for {
		_, message, err := socket.Read(ctx)
		switch {
		case websocket.CloseStatus(err) == websocket.StatusNormalClosure:
			return io.EOF
		case err != nil:
			return err
		case len(message) == 0:
			continue
		}
		channel, data := message[0], message[1:]
		skipped := min(unread[channel], len(data))
		unread[channel] -= skipped
		switch data = data[skipped:]; {
		case len(data) == 0:
		case channel == channelError:
			return fmt.Errorf("%w: %s", ErrPortRefused, data)
		case channel == channelData:
			confirm()
			if _, err := output.Write(data); err != nil {
				return err
			}
		}
	}
}

// Tunnel is a connection to a port of a pod. If it breaks, its errors wrap syscall.ECONNRESET.
type Tunnel struct {
	net.Conn
	done  <-chan struct{}
	end   context.CancelCauseFunc
	cause func() error
}

// Reset breaks the connection for the given reason.
func (t *Tunnel) Reset(reason error) { t.end(reason) }

// Done returns a channel that is closed when the connection has ended.
func (t *Tunnel) Done() <-chan struct{} { return t.done }

// Read implements net.Conn.
func (t *Tunnel) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if errors.Is(err, io.EOF) && t.cause() != io.EOF { //nolint:errorlint // a wrapped EOF means that the connection to the server broke
		err = t.resetError("read")
	}
	return n, err
}

// Write implements net.Conn.
func (t *Tunnel) Write(p []byte) (int, error) {
	n, err := t.Conn.Write(p)
	if errors.Is(err, io.ErrClosedPipe) && t.cause() != nil {
		err = t.resetError("write")
	}
	return n, err
}

func (t *Tunnel) resetError(op string) error {
	return &net.OpError{Op: op, Net: "tcp", Err: fmt.Errorf("%w: %s", syscall.ECONNRESET, t.cause().Error())}
}
