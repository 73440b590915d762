// Package inside is the program that runs in the pod of a member. It starts and ends etcd there, works on the files of the member, and
// runs etcdutl beside them: an image of etcd has no shell and no tar, and Kubernetes cannot kill a process without ending its pod.
//
// Install copies the program into the pod, Serve is the first process of the member's container, and Relay connects a Client to it.
//
// What is released here stays, but nothing new is promised: programs of others use the public packages.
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
	"os"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/folder"
	"github.com/etcd-drill/etcd-drill/harness/packets"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Where things are in the container of a member.
const (
	ProgramDir = "/drill"              // a volume that ends with the pod
	DiskDir    = "/disk"               // the volume of the member
	FilesDir   = ProgramDir + "/files" // certificates and keys
	inputDir   = DiskDir + "/input"    // what a program beside the data reads; the volume has room for it, the node may not
	binDir     = ProgramDir + "/bin"   // programs that were sent
	program    = ProgramDir + "/etcd-drill"
	socket     = ProgramDir + "/socket"
)

// Command is the first argument with which this program runs in a pod. Do takes the second.
const Command = "__pod"

// Do does what the argument says. The commands of pods are made of InstallArgs, ServeCommand and RelayCommand.
func Do(ctx context.Context, verb string, in io.Reader, out io.Writer) error {
	switch verb {
	case "install":
		return install()
	case "serve":
		return serve(ctx)
	default:
		return relay(ctx, verb, in, out)
	}
}

// InstallArgs are the arguments of the container that brings the program into the pod. Its image is that of etcd-drill.
func InstallArgs() []string { return []string{Command, "install"} }

// ServeCommand is the command of the member's container.
func ServeCommand() []string { return []string{program, Command, "serve"} }

// RelayCommand connects its standard input and output to the program that serves, or to a port of the pod unless that is empty.
func RelayCommand(port string) []string { return []string{program, Command, port} }

func install() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	from, err := os.Open(self)
	if err != nil {
		return err
	}
	return errors.Join(save(program, 0o755, from), from.Close())
}

const listenWithin = 30 * time.Second

func relay(ctx context.Context, port string, in io.Reader, out io.Writer) error {
	network, address := "unix", socket
	if port != "" {
		network, address = "tcp", net.JoinHostPort("127.0.0.1", port)
	}
	var conn net.Conn
	dial := func(ctx context.Context) (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	}
	err := dial(ctx)
	if err != nil && port == "" { // a container runs a moment before its program listens
		err = await.Until(ctx, await.Condition{Name: "the program in the pod", Interval: 10 * time.Millisecond, Timeout: listenWithin}, dial)
	}
	if err != nil {
		return err
	}
	ended := make(chan error, 2) // one end is the end of both
	go func() { _, err := io.Copy(conn, in); ended <- err }()
	go func() { _, err := io.Copy(out, conn); ended <- err }()
	select {
	case err = <-ended:
	case <-ctx.Done():
	}
	return errors.Join(err, conn.Close())
}

// serve answers Clients until the pod ends, and then gives etcd the time to stop.
func serve(ctx context.Context) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	if err := os.Setenv("PATH", binDir+":"+os.Getenv("PATH")); err != nil {
		return err
	}
	s := server{disk: folder.At(DiskDir)}
	server := http.Server{Handler: s.handler(), ReadHeaderTimeout: time.Minute}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err = <-failed:
	case <-ctx.Done():
		err = s.etcd.end(context.WithoutCancel(ctx))
	}
	return errors.Join(err, server.Close())
}

type server struct {
	disk *folder.Disk
	etcd etcd
}

// call answers a request; an error that wraps fs.ErrNotExist is 404, any other one 500.
type call func(w http.ResponseWriter, r *http.Request) error

func (c call) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	wrote := &writer{ResponseWriter: w}
	err := c(wrote, r)
	switch {
	case err == nil:
	case wrote.begun:
		panic(http.ErrAbortHandler) // so that what was sent is not taken for all
	case errors.Is(err, fs.ErrNotExist):
		http.Error(w, err.Error(), http.StatusNotFound)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// writer knows whether something was written.
type writer struct {
	http.ResponseWriter
	begun bool
}

func (w *writer) Write(p []byte) (int, error) {
	w.begun = true
	return w.ResponseWriter.Write(p)
}

func (s *server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /list", call(s.list))
	mux.Handle("GET /file", call(s.fetch))
	mux.Handle("PUT /file", call(s.put))
	mux.Handle("PUT /input", call(s.input))
	mux.Handle("PUT /program", call(s.program))
	mux.Handle("DELETE /data", call(s.unlink))
	mux.Handle("POST /run", call(s.run))
	mux.Handle("POST /start", call(s.start))
	mux.Handle("POST /signal", call(s.signal))
	mux.Handle("GET /exit", call(s.exit))
	mux.Handle("POST /packets", call(s.packets))
	return mux
}

// list answers with the names of all files in the data directory.
func (s *server) list(w http.ResponseWriter, r *http.Request) error {
	names := []string{}
	err := folder.Walk(r.Context(), s.disk.Data(), func(name string, info fs.FileInfo) error {
		if info.Mode().IsRegular() {
			names = append(names, name)
		}
		return nil
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return json.NewEncoder(w).Encode(names)
}

func (s *server) fetch(w http.ResponseWriter, r *http.Request) error {
	return s.disk.Fetch(r.Context(), r.URL.Query().Get("name"), w)
}

func (s *server) put(_ http.ResponseWriter, r *http.Request) error {
	return s.disk.Write(r.URL.Query().Get("name"), r.Body)
}

func (s *server) input(_ http.ResponseWriter, r *http.Request) error {
	return save(InputPath(r.URL.Query().Get("name")), 0o600, r.Body)
}

func (s *server) program(_ http.ResponseWriter, r *http.Request) error {
	return save(filepath.Join(binDir, filepath.Base(r.URL.Query().Get("name"))), 0o755, r.Body)
}

// save writes a file, and makes its folder.
func save(path string, mode fs.FileMode, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}

// InputPath is where a program finds the input of this name.
func InputPath(name string) string { return filepath.Join(inputDir, filepath.Base(name)) }

func (s *server) unlink(_ http.ResponseWriter, r *http.Request) error {
	return s.disk.Unlink(r.Context())
}

func (s *server) packets(w http.ResponseWriter, r *http.Request) error {
	request, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	return packets.Serve(r.Context(), string(request), w)
}

// start places the files, and starts etcd.
func (s *server) start(_ http.ResponseWriter, r *http.Request) error {
	var start startRequest
	if err := json.NewDecoder(r.Body).Decode(&start); err != nil {
		return err
	}
	if err := os.RemoveAll(FilesDir); err != nil {
		return err
	}
	for name, content := range start.Files {
		if err := save(filepath.Join(FilesDir, filepath.Base(name)), 0o600, bytes.NewReader(content)); err != nil {
			return fmt.Errorf("place file: %w", err)
		}
	}
	return s.etcd.start(start.Args)
}
