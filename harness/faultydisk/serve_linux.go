package faultydisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// Unable returns the reason why this machine cannot mount faulty disks, or nil if it can.
func Unable() error {
	if os.Getuid() != 0 {
		return errors.New("mounting a faulty disk requires root")
	}
	if _, err := os.Stat("/dev/fuse"); err != nil {
		return fmt.Errorf("FUSE is not available: %w", err)
	}
	return nil
}

// Serve mounts dir at path under the given name and handles the requests from in. When in is closed, it unmounts the file system.
func Serve(dir, path, name string, in io.Reader, out io.Writer) error {
	responses := json.NewEncoder(out)
	s := &server{dir: dir, disks: map[string]*disk{}}
	mounted, err := s.mount(dir, path, name)
	if err != nil {
		return errors.Join(err, responses.Encode(response{Error: err.Error()}))
	}
	err = responses.Encode(response{})
	for requests := json.NewDecoder(in); err == nil; {
		var r request
		if err = requests.Decode(&r); err != nil {
			break
		}
		err = responses.Encode(s.disk(r.Disk).handle(r))
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	s.release()
	err = errors.Join(err, unix.Unmount(path, unix.MNT_DETACH))
	mounted.Wait()
	return err
}

// handle executes one request.
func (d *disk) handle(r request) (resp response) {
	switch {
	case r.Watch != nil:
		d.swapWatch(watch{active: true, killAt: *r.Watch})
	case r.Watched:
		resp.Made = d.swapWatch(watch{})
	case r.State == "":
		resp.Hindered = int(d.hindered.Load())
	default:
		if err := d.behave(r.State); err != nil {
			resp.Error = err.Error()
		}
	}
	return resp
}

func (s *server) mount(dir, path, name string) (*fuse.Server, error) {
	root, err := fs.NewLoopbackRoot(dir)
	if err != nil {
		return nil, err
	}
	var noCache time.Duration
	mounted, err := fs.Mount(path, s.wrap(root), &fs.Options{
		AttrTimeout:  &noCache,
		EntryTimeout: &noCache, // a power loss changes files without the kernel's knowledge
		MountOptions: fuse.MountOptions{DirectMountStrict: true, FsName: name, Name: "etcd-drill", DisableXAttrs: true},
	})
	if err != nil {
		return nil, fmt.Errorf("mount a faulty disk: %w", err)
	}
	return mounted, nil
}

// Unmount removes all mounts with the given name, which a killed server may have left behind.
func Unmount(name string) error {
	text, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return err
	}
	for _, path := range mountPoints(name, string(text)) {
		if err := unix.Unmount(path, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
	}
	return nil
}

// mountPoints returns the paths of the mounts with the given name. In a mountinfo line, the path is the fifth field, and the name follows
// the " - " separator and the file system type (proc_pid_mountinfo(5)).
func mountPoints(name, mountinfo string) (paths []string) {
	for line := range strings.Lines(mountinfo) {
		mountPart, fsPart, _ := strings.Cut(line, " - ")
		fields := strings.Fields(mountPart)
		fsFields := strings.Fields(fsPart)
		if len(fields) > 4 && len(fsFields) > 1 && fsFields[1] == name {
			paths = append(paths, fields[4])
		}
	}
	return paths
}
