package faultydisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// Unable returns the reason why this machine cannot mount faulty disks, or nil if it can.
func Unable() error {
	if os.Getuid() != 0 {
		return errors.New("mounting the FUSE file system requires root")
	}
	if _, err := os.Stat("/dev/fuse"); err != nil {
		return fmt.Errorf("FUSE is not available: %w", err)
	}
	return nil
}

// Serve mounts dir at path under the given name and handles the requests from in. When in is closed, it unmounts the file system.
func Serve(dir, path, name string, in io.Reader, out io.Writer) error {
	return serve(dir, path, fuse.MountOptions{FsName: name}, in, out)
}

// ServeShared is like Serve, but creates the mount point, and lets all users access the files as their permissions allow.
func ServeShared(dir, path, name string, in io.Reader, out io.Writer) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	return serve(dir, path, fuse.MountOptions{FsName: name, AllowOther: true, Options: []string{"default_permissions"}}, in, out)
}

func serve(dir, path string, options fuse.MountOptions, in io.Reader, out io.Writer) error {
	responses := json.NewEncoder(out)
	s := &server{dir: dir, disks: map[string]*disk{}}
	mounted, err := s.mount(dir, path, options)
	if err != nil {
		return errors.Join(err, responses.Encode(response{Error: err.Error()}))
	}
	err = s.handleRequests(json.NewDecoder(in), responses)
	s.failAllDisks()
	// MNT_FORCE ends the connection even if another mount namespace, such as a new container's, has a copy of the mount.
	err = errors.Join(err, unix.Unmount(path, unix.MNT_FORCE|unix.MNT_DETACH))
	mounted.Wait()
	return err
}

// handleRequests sends an empty response, which tells Open that the mount is ready, and then handles requests until the input is closed.
func (s *server) handleRequests(requests *json.Decoder, responses *json.Encoder) error {
	if err := responses.Encode(response{}); err != nil {
		return err
	}
	for {
		var req request
		err := requests.Decode(&req)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := responses.Encode(s.disk(req.Disk).handle(req)); err != nil {
			return err
		}
	}
}

// handle performs the request's action, if any. Every response includes the number of operations that the disk has delayed or failed since
// its state was set.
func (d *disk) handle(req request) response {
	var resp response
	switch {
	case req.StartRecording != nil:
		d.startRecording(recorder{killAt: *req.StartRecording, killPoint: req.KillPoint, hangAfter: cursor{steps: req.HangAfter}})
	case req.ReadRecording:
		resp.Recording = d.readRecording()
	case req.Release != "":
		d.release(req.Release)
	case req.StopRecording:
		resp.Recording = d.stopRecording()
	case req.SetState != "":
		d.syncDelay.Store(int64(req.SyncDelay))
		if err := d.setState(req.SetState); err != nil {
			resp.Error = err.Error()
		}
	}
	resp.AffectedOps = int(d.affectedOps.Load())
	resp.Hanging = d.inState(Hangs)
	resp.Status = d.readStatus()
	return resp
}

func (s *server) mount(dir, path string, options fuse.MountOptions) (*fuse.Server, error) {
	root, err := fs.NewLoopbackRoot(dir)
	if err != nil {
		return nil, err
	}
	// The kernel must not cache attributes or directory entries, because a power loss changes the backing files without its knowledge.
	var noCache time.Duration
	options.DirectMountStrict = true
	options.Name = "etcd-drill"
	options.DisableXAttrs = true
	options.ExplicitDataCacheControl = true // see cache_linux.go
	mounted, err := fs.Mount(path, s.wrap(root), &fs.Options{AttrTimeout: &noCache, EntryTimeout: &noCache, MountOptions: options})
	if err != nil {
		return nil, fmt.Errorf("mount FUSE file system: %w", err)
	}
	return mounted, nil
}

// Unmount removes all mounts with the given name, which a killed server may have left behind.
func Unmount(name string) error {
	mounts, err := mountinfo.GetMounts(func(m *mountinfo.Info) (skip, stop bool) { return m.Source != name, false })
	if err != nil {
		return err
	}
	for _, m := range mounts {
		if err := unix.Unmount(m.Mountpoint, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", m.Mountpoint, err)
		}
	}
	return nil
}
