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

// Unable returns why this machine cannot show faulty disks; nil if it can.
func Unable() error {
	if os.Getuid() != 0 {
		return errors.New("mounting a faulty disk needs root")
	}
	if _, err := os.Stat("/dev/fuse"); err != nil {
		return fmt.Errorf("the kernel has no FUSE: %w", err)
	}
	return nil
}

// Serve shows the folder at the path until there are no more requests, and then unmounts it.
func Serve(folder, path, name string, in io.Reader, out io.Writer) error {
	answers := json.NewEncoder(out)
	s := &server{folder: folder, disks: map[string]*disk{}}
	mounted, err := s.mount(folder, path, name)
	if err != nil {
		return errors.Join(err, answers.Encode(answer{Error: err.Error()}))
	}
	err = answers.Encode(answer{})
	for requests := json.NewDecoder(in); err == nil; {
		var r request
		if err = requests.Decode(&r); err != nil {
			break
		}
		err = answers.Encode(s.disk(r.Disk).answer(r))
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	s.release()
	err = errors.Join(err, unix.Unmount(path, unix.MNT_DETACH))
	mounted.Wait()
	return err
}

func (d *disk) answer(r request) (a answer) {
	switch {
	case r.Watch != nil:
		d.swap(watch{on: true, killAt: *r.Watch})
	case r.Watched:
		a.Made = d.swap(watch{})
	case r.State == "":
		a.Hindered = int(d.hindered.Load())
	default:
		if err := d.behave(r.State); err != nil {
			a.Error = err.Error()
		}
	}
	return a
}

func (s *server) mount(folder, path, name string) (*fuse.Server, error) {
	root, err := fs.NewLoopbackRoot(folder)
	if err != nil {
		return nil, err
	}
	var never time.Duration
	mounted, err := fs.Mount(path, s.wrap(root), &fs.Options{
		AttrTimeout: &never, EntryTimeout: &never, // a disk that lost power has changed
		MountOptions: fuse.MountOptions{DirectMountStrict: true, FsName: name, Name: "etcd-drill", DisableXAttrs: true},
	})
	if err != nil {
		return nil, fmt.Errorf("mount a faulty disk: %w", err)
	}
	return mounted, nil
}

// Unmount removes the mounts of this name that a killed program has left.
func Unmount(name string) error {
	text, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return err
	}
	for _, path := range pathsOf(name, string(text)) {
		if err := unix.Unmount(path, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
	}
	return nil
}

// pathsOf returns where the mounts of this name are. A line of mountinfo has the path in its fifth field, and the name behind " - " and
// the type (proc_pid_mountinfo(5)).
func pathsOf(name, mountinfo string) (paths []string) {
	for line := range strings.Lines(mountinfo) {
		place, source, _ := strings.Cut(line, " - ")
		fields, about := strings.Fields(place), strings.Fields(source)
		if len(fields) > 4 && len(about) > 1 && about[1] == name {
			paths = append(paths, fields[4])
		}
	}
	return paths
}
