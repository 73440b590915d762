// Package kubetest provides a fake Kubernetes API server for tests. It lists and watches Services and pods, and forwards the pods' ports to
// local addresses with the library that container runtimes use.
package kubetest

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"k8s.io/streaming/pkg/httpstream/wsstream"
)

// The context of the server's kubeconfig, and its namespace, which is the only one with objects.
const (
	Context   = "fake"
	Namespace = "test"
)

// Server is a fake API server. It is safe for concurrent use.
type Server struct {
	// Kubeconfig is the path of a kubeconfig file for the server.
	Kubeconfig string

	http     *httptest.Server
	stopping chan struct{}
	stop     func()

	mu       sync.Mutex
	events   []event       // an event's resource version is its index plus 1
	changed  chan struct{} // closed and replaced after each event
	backends map[string]map[int]string
	tunnels  int
	sockets  []*wsstream.Conn
	override func(http.ResponseWriter, *http.Request) bool
}

type event struct {
	Type   string          `json:"type"`
	Object json.RawMessage `json:"object"`

	resource string
	name     string
}

// Start starts a server, and writes its kubeconfig to dir. The caller must stop the server.
func Start(dir string) (*Server, error) {
	s := &Server{
		Kubeconfig: filepath.Join(dir, "kubeconfig"),
		stopping:   make(chan struct{}),
		changed:    make(chan struct{}),
		backends:   map[string]map[int]string{},
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/namespaces/{namespace}/{resource}", s.serveObjects)
	mux.HandleFunc("GET /api/v1/namespaces/"+Namespace+"/pods/{pod}/portforward", s.servePort)
	s.http = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		override := s.override
		s.mu.Unlock()
		if override == nil || !override(w, r) {
			mux.ServeHTTP(w, r)
		}
	}))
	s.stop = sync.OnceFunc(s.shutDown)
	kubeconfig := fmt.Sprintf(`{"current-context": %q, "contexts": [{"name": %[1]q, "context": {"cluster": "k", "namespace": %q}}],
		"clusters": [{"name": "k", "cluster": {"server": %q}}]}`, Context, Namespace, s.http.URL)
	return s, os.WriteFile(s.Kubeconfig, []byte(kubeconfig), 0o600)
}

// Stop closes the server's port and all its connections. It is idempotent.
func (s *Server) Stop() { s.stop() }

func (s *Server) shutDown() {
	close(s.stopping)
	s.http.CloseClientConnections()
	s.http.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, socket := range s.sockets {
		_ = socket.Close() // it may already be closed
	}
}

// Override makes handle the first to see each request. It reports whether it has responded.
func (s *Server) Override(handle func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.override = handle
}

// Tunnels returns the number of requests to forward a port.
func (s *Server) Tunnels() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tunnels
}

// serveObjects lists or watches a resource.
func (s *Server) serveObjects(w http.ResponseWriter, r *http.Request) {
	next, _ := strconv.Atoi(r.FormValue("resourceVersion")) // a list has none
	for {
		s.mu.Lock()
		events, changed := slices.Clone(s.events[next:]), s.changed
		next = len(s.events)
		s.mu.Unlock()
		events = slices.DeleteFunc(events, func(e event) bool {
			return e.resource != r.PathValue("resource") || r.PathValue("namespace") != Namespace
		})
		if r.FormValue("watch") == "" {
			writeList(w, events, next)
			return
		}
		for _, e := range events {
			_ = json.NewEncoder(w).Encode(e) // the client may be gone
		}
		_ = http.NewResponseController(w).Flush() // as above
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		case <-s.stopping:
			return
		}
	}
}

// writeList writes the objects that exist after the events.
func writeList(w io.Writer, events []event, version int) {
	var items []json.RawMessage
	for i, e := range events {
		isLast := !slices.ContainsFunc(events[i+1:], func(later event) bool { return later.name == e.name })
		if isLast && e.Type != "DELETED" {
			items = append(items, e.Object)
		}
	}
	_, _ = fmt.Fprintf(w, `{"metadata": {"resourceVersion": "%d"}, "items": %s}`, version, encode(items)) // the client may be gone
}

// servePort forwards a port as the kubelet does: it greets the client on both channels, and only then connects to the port.
func (s *Server) servePort(w http.ResponseWriter, r *http.Request) {
	port, _ := strconv.ParseUint(r.FormValue("ports"), 10, 16) // nothing listens on port 0
	s.mu.Lock()
	s.tunnels++
	ports, exists := s.backends[r.PathValue("pod")]
	s.mu.Unlock()
	if !exists {
		http.NotFound(w, r)
		return
	}
	channels := []wsstream.ChannelType{wsstream.ReadWriteChannel, wsstream.WriteChannel}
	socket := wsstream.NewConn(map[string]wsstream.ChannelProtocolConfig{"v4.channel.k8s.io": {Binary: true, Channels: channels}})
	_, streams, err := socket.Open(w, r)
	if err != nil {
		return
	}
	defer socket.Close() //nolint:errcheck // the client may be gone
	s.mu.Lock()
	s.sockets = append(s.sockets, socket)
	s.mu.Unlock()
	for _, stream := range streams {
		_, _ = stream.Write(binary.LittleEndian.AppendUint16(nil, uint16(port))) // the client may be gone
	}
	backend, err := new(net.Dialer).DialContext(r.Context(), "tcp", ports[int(port)])
	if err != nil {
		_, _ = fmt.Fprintf(streams[1], "error forwarding port %d: %v", port, err) // as above
		return
	}
	go func() {
		_, _ = io.Copy(backend, streams[0]) // either side may close the connection
		_ = backend.Close()
	}()
	_, _ = io.Copy(streams[0], backend) // as above
}
