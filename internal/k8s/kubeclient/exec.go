package kubeclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/coder/websocket"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// The channels of the protocol of kubectl exec: the first byte of each message (k8s.io/client-go/tools/remotecommand/websocket.go).
const (
	channelInput byte = iota
	channelOutput
	channelErrors
	channelStatus
)

// messageBytes is the size of the messages of kubectl.
const messageBytes = 32 << 10

// A ping keeps proxies from closing a connection that is silent. The times are those of kubectl.
const (
	pingEvery  = 5 * time.Second
	pongWithin = time.Minute
)

// Exec connects the stream to the input and output of a process in a pod, and returns when the process has ended or the input is closed.
// The path is that of the subresource exec with its parameters.
func (c *Client) Exec(ctx context.Context, path string, stream io.ReadWriter) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Version 5 ends the input alone, which older servers cannot do, and nobody needs here.
	options := &websocket.DialOptions{HTTPClient: c.http, Subprotocols: []string{"v5.channel.k8s.io", "v4.channel.k8s.io"}}
	connection, answer, err := websocket.Dial(ctx, c.Server+path, options) //nolint:bodyclose // Dial has closed it, or it is the connection
	if errors.Is(err, websocket.ErrBadStatus) {
		text, _ := io.ReadAll(answer.Body) // its beginning, from memory
		return statusError(answer.StatusCode, text)
	}
	if err != nil {
		return err
	}
	defer connection.CloseNow() //nolint:errcheck // the process has ended, or its connection
	connection.SetReadLimit(-1)
	go func() {
		defer cancel()
		send(ctx, connection, stream)
	}()
	go func() {
		defer cancel()
		ping(ctx, connection)
	}()
	return receive(ctx, connection, stream)
}

// ping returns when the other side does not answer, or the context has ended.
func ping(ctx context.Context, connection *websocket.Conn) {
	for ctx.Err() == nil {
		answered, cancel := context.WithTimeout(ctx, pongWithin)
		err := connection.Ping(answered)
		cancel()
		if err != nil {
			return
		}
		await.Sleep(ctx, pingEvery)
	}
}

// send returns when the input has ended, or the connection.
func send(ctx context.Context, connection *websocket.Conn, input io.Reader) {
	message := make([]byte, 1+messageBytes) // the first byte is channelInput
	for {
		n, err := input.Read(message[1:])
		if n > 0 {
			err = errors.Join(err, connection.Write(ctx, websocket.MessageBinary, message[:1+n]))
		}
		if err != nil {
			return
		}
	}
}

// receive returns nil when the process has ended with success.
func receive(ctx context.Context, connection *websocket.Conn, output io.Writer) error {
	var printed bytes.Buffer // to its standard error
	for {
		_, message, err := connection.Reader(ctx)
		var channel [1]byte
		if err == nil {
			_, err = io.ReadFull(message, channel[:])
		}
		if err == nil {
			switch channel[0] {
			case channelOutput:
				_, err = io.Copy(output, message)
			case channelErrors:
				_, err = io.Copy(&printed, message)
			case channelStatus:
				var end struct{ Status, Message string }
				if err = json.NewDecoder(message).Decode(&end); err == nil && end.Status == "Success" {
					return nil
				}
				err = errors.Join(err, errors.New(end.Message))
			}
		}
		if err != nil {
			return fmt.Errorf("%w %s", err, bytes.TrimSpace(printed.Bytes()))
		}
	}
}
