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

// process is what a server runs: it answers every message of its input, and ends with this status after the answer "end".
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
		defer connection.CloseNow() //nolint:errcheck // the client has ended
		connection.SetReadLimit(-1)
		send := func(channel byte, text string) {
			connection.Write(r.Context(), websocket.MessageBinary, append([]byte{channel}, text...)) //nolint:errcheck,gosec // the client misses it
		}
		send(channelOutput, "")
		for {
			_, message, err := connection.Read(r.Context())
			if err != nil {
				return
			}
			if string(message) == "\x00end" {
				send(channelErrors, "last words\n")
				send(channelStatus, status)
				continue
			}
			send(channelOutput, string(message[1:]))
		}
	}
}

func TestAProcessInAPodHasAnInputAndAnOutput(t *testing.T) {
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
		ended := make(chan error, 1)
		go func() {
			ended <- client.Exec(t.Context(), "/exec", theirs)
			theirs.Close() //nolint:errcheck,gosec // of a pipe it cannot fail
		}()
		long := strings.Repeat("0123456789", 10_000)
		go io.WriteString(ours, long) //nolint:errcheck // what is missing is seen below
		answer := make([]byte, len(long))
		if _, err := io.ReadFull(ours, answer); err != nil || string(answer) != long {
			t.Errorf("got %d bytes, %v", len(answer), err)
		}
		if _, err := io.WriteString(ours, "end"); err != nil {
			t.Error(err)
		}
		if err := <-ended; (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if err := client.Exec(t.Context(), "/refused", theirs); !IsStatus(err, http.StatusNotFound) {
			t.Errorf("got %v for a missing pod", err)
		}
		server.Close()
	}
}
