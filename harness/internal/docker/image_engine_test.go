package docker

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
)

// imageEngine is a fake engine that implements the API calls needed to prepare an image. The binaries in its images only print a version.
type imageEngine struct {
	mu       sync.Mutex
	arch     string
	refs     map[string]string            // reference → ID
	binaries map[string]map[string]string // ID → binary name → version
	// registry maps a reference to the handler for its pull. Other references fail as if the registry were unreachable.
	registry map[string]func(w http.ResponseWriter, r *http.Request, e *imageEngine)

	calls      []string              // in order: "pull REF", "import", "run BINARY" or "remove"
	containers map[string]string     // name → output; empty if the image lacks the binary
	imported   map[string]tar.Header // path → entry of an imported archive
	// leakedVolumes counts the containers that were removed without their anonymous volumes.
	leakedVolumes int
}

func newImageEngine(t *testing.T) (*imageEngine, *client.Client) {
	t.Helper()
	e := &imageEngine{
		arch:       "arm64",
		refs:       map[string]string{},
		binaries:   map[string]map[string]string{},
		containers: map[string]string{},
		registry:   map[string]func(http.ResponseWriter, *http.Request, *imageEngine){},
		imported:   map[string]tar.Header{},
	}
	server := httptest.NewServer(e)
	t.Cleanup(server.Close)
	c, err := client.New(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return e, c
}

func (e *imageEngine) addImage(ref string, binaries map[string]string) {
	id := "sha256:" + strings.NewReplacer("/", "-", ":", "-").Replace(ref)
	e.refs[ref] = id
	e.refs[id] = id
	e.binaries[id] = binaries
}

// binariesOf returns a complete set of binaries with the given version.
func binariesOf(version string) map[string]string {
	return map[string]string{"etcd": version, "etcdctl": version, "etcdutl": version}
}

func (e *imageEngine) recordedCalls() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.calls)
}

func (e *imageEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.TrimPrefix(r.URL.Path, "/v1.41")
	switch {
	case path == "/version":
		reply(w, map[string]any{"Version": "20.10.24+x1", "Os": "linux", "Arch": e.arch})
	case path == "/images/create" && r.URL.Query().Get("fromSrc") == "-":
		e.importImage(w, r)
	case path == "/images/create":
		e.pull(w, r)
	case strings.HasPrefix(path, "/images/"):
		e.image(w, r, strings.TrimPrefix(path, "/images/"))
	case strings.HasPrefix(path, "/containers/"):
		e.container(w, r, strings.Split(strings.TrimPrefix(path, "/containers/"), "/"))
	default:
		http.Error(w, `{"message":"unexpected request"}`, http.StatusTeapot)
	}
}

func (e *imageEngine) pull(w http.ResponseWriter, r *http.Request) {
	ref := r.URL.Query().Get("fromImage") + ":" + r.URL.Query().Get("tag")
	e.mu.Lock()
	e.calls = append(e.calls, "pull "+ref)
	serve := e.registry[ref]
	e.mu.Unlock()
	if serve == nil {
		serve = unreachable
	}
	serve(w, r, e)
}

// unreachable responds like an engine that cannot reach the registry.
func unreachable(w http.ResponseWriter, _ *http.Request, _ *imageEngine) {
	w.WriteHeader(http.StatusInternalServerError)
	reply(w, map[string]string{"message": `Get "https://r.example/v2/": dial tcp: lookup r.example: no such host`})
}

// denied responds like a registry that does not have the image.
func denied(w http.ResponseWriter, _ *http.Request, _ *imageEngine) {
	w.WriteHeader(http.StatusNotFound)
	reply(w, map[string]string{"message": "manifest unknown"})
}

// hangs sends one progress message and then stalls.
func hangs(w http.ResponseWriter, r *http.Request, _ *imageEngine) {
	reply(w, map[string]any{"id": "a", "status": "Downloading", "progressDetail": map[string]int{"current": 1, "total": 9}})
	w.(http.Flusher).Flush()
	<-r.Context().Done()
}

// serves returns a handler that successfully pulls an image of the given version.
func serves(ref, version string) func(http.ResponseWriter, *http.Request, *imageEngine) {
	return func(w http.ResponseWriter, _ *http.Request, e *imageEngine) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.addImage(ref, binariesOf(version))
		reply(w, map[string]string{"status": "Pull complete", "id": "a"})
	}
}

func (e *imageEngine) importImage(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	ref := r.URL.Query().Get("repo")
	e.calls = append(e.calls, "import")
	archive := tar.NewReader(r.Body)
	binaries := map[string]string{}
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			reply(w, map[string]any{"errorDetail": map[string]string{"message": err.Error()}})
			return
		}
		e.imported[header.Name] = *header
		if name, ok := strings.CutPrefix(header.Name, "usr/local/bin/"); ok && name != "" {
			content, _ := io.ReadAll(archive)
			binaries[name] = string(content)
			if header.Typeflag == tar.TypeLink { // a hard link has no content of its own
				binaries[name] = binaries[strings.TrimPrefix(header.Linkname, binDir)]
			}
		}
	}
	e.addImage(ref, binaries)
	reply(w, map[string]string{"status": e.refs[ref]})
}

func (e *imageEngine) image(w http.ResponseWriter, r *http.Request, rest string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	ref := strings.TrimSuffix(rest, "/json")
	id, known := e.refs[ref]
	switch {
	case !known:
		w.WriteHeader(http.StatusNotFound)
		reply(w, map[string]string{"message": "No such image: " + ref})
	case r.Method == http.MethodDelete:
		e.calls = append(e.calls, "remove")
		delete(e.refs, ref)
		reply(w, []any{})
	default:
		reply(w, map[string]string{"Id": id})
	}
}

func (e *imageEngine) container(w http.ResponseWriter, r *http.Request, path []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case path[0] == "create":
		var request struct {
			Image      string
			Entrypoint []string
		}
		if json.NewDecoder(r.Body).Decode(&request) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		if e.refs[request.Image] == "" {
			w.WriteHeader(http.StatusNotFound)
			reply(w, map[string]string{"message": "No such image: " + request.Image})
			return
		}
		binary := request.Entrypoint[0]
		e.calls = append(e.calls, "run "+binary)
		e.containers[r.URL.Query().Get("name")] = ""
		if version := e.binaries[request.Image][binary]; version != "" {
			title := binary + " version"
			if binary == "etcd" {
				title = "etcd Version"
			}
			e.containers[r.URL.Query().Get("name")] = title + ": " + version + "\nGo Version: go1\n"
		}
		w.WriteHeader(http.StatusCreated)
		reply(w, map[string]string{"Id": "c"})
	case path[0] == "json":
		reply(w, []any{})
	case r.Method == http.MethodDelete:
		delete(e.containers, path[0])
		if r.URL.Query().Get("v") != "1" {
			e.leakedVolumes++
		}
		w.WriteHeader(http.StatusNoContent)
	case path[1] == "start" && e.containers[path[0]] == "":
		w.WriteHeader(http.StatusBadRequest)
		reply(w, map[string]string{"message": "executable file not found in $PATH"})
	case path[1] == "start":
		w.WriteHeader(http.StatusNoContent)
	case path[1] == "wait":
		reply(w, map[string]int{"StatusCode": 0})
	case path[1] == "logs":
		text := e.containers[path[0]]
		// A log frame starts with the stream type, three bytes of padding and a big-endian uint32 length. This length fits in one byte.
		frame := append([]byte{byte(stdcopy.Stdout), 0, 0, 0, 0, 0, 0, byte(len(text))}, text...)
		_, _ = w.Write(frame)
	}
}

func reply(w io.Writer, value any) { _ = json.NewEncoder(w).Encode(value) }
