package kubeclient

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/coder/websocket"
)

// process simulates a process in a pod. It echoes its input, and exits with the given status when it receives "end".
func process(status string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/refused" {
			http.Error(w, `{"message": "no such pod"}`, http.StatusNotFound)
			return
		}
		connection, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"v4.channel.k8s.io"}})
		if err != nil {
			return
		}
		defer connection.CloseNow() //nolint:errcheck // the client has disconnected
		connection.SetReadLimit(-1)
		send := func(channel byte, text string) {
			connection.Write(r.Context(), websocket.MessageBinary, append([]byte{channel}, text...)) //nolint:errcheck,gosec // the client checks it
		}
		send(channelStdout, "")
		for {
			_, message, err := connection.Read(r.Context())
			if err != nil {
				return
			}
			if string(message) == "\x00end" {
				send(channelStderr, "last words\n")
				send(channelStatus, status)
				continue
			}
			send(channelStdout, string(message[1:]))
		}
	}
}

func TestExec(t *testing.T) {
	for status, want := range map[string]string{
		`{"status": "Success"}`: "",
		`{"status": "Failure", "message": "command terminated with exit code 1"}`: "exit code 1 last words",
	} {
		server := httptest.NewServer(process(status))
		client, err := New(Cluster{Server: server.URL}, User{})
		if err != nil {
			t.Fatal(err)
		}
		ours, theirs := net.Pipe()
		exited := make(chan error, 1)
		go func() {
			exited <- client.Exec(t.Context(), "/exec", theirs)
			theirs.Close() //nolint:errcheck,gosec // closing a pipe cannot fail
		}()
		long := strings.Repeat("0123456789", 10_000)
		go io.WriteString(ours, long) //nolint:errcheck // the echo is checked below
		echo := make([]byte, len(long))
		if _, err := io.ReadFull(ours, echo); err != nil || string(echo) != long {
			t.Errorf("got %d bytes, %v; want the input echoed", len(echo), err)
		}
		if _, err := io.WriteString(ours, "end"); err != nil {
			t.Error(err)
		}
		if err := <-exited; (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if err := client.Exec(t.Context(), "/refused", theirs); !IsStatus(err, http.StatusNotFound) {
			t.Errorf("got %v for a missing pod, want status 404", err)
		}
		server.Close()
	}
}
