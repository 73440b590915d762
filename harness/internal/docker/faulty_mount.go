package docker

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/faultcommand"
)

// In a run with faulty disks, a helper mounts the FUSE file system inside a volume. The engine's directory of volumes is a shared mount, so
// the new mount propagates to the engine's host, from where each member binds its subdirectory. The user needs no root privileges.

const (
	// labelMount marks the volume that contains the mount.
	labelMount = "io.etcd-drill.mount"

	// Paths in the helper.
	sharedDir  = "/shared"
	backingDir = "/backing"

	mountDirName = "mount"
)

// faultyMount is the file system through which the members of a site access their disks.
type faultyMount struct {
	*faultydisk.Mount
	volume string
	path   string // the mount point on the engine's host
}

// checkFaultyDisks returns an error wrapping harness.ErrUnsupported if the engine is known not to allow faulty disks.
func (r *Runtime) checkFaultyDisks() error {
	if err := r.checkHelper("injecting disk faults"); err != nil {
		return err
	}
	if r.hasSecurityOption("rootless") || r.hasSecurityOption("userns") {
		return harness.Unsupported("injecting disk faults in containers requires an engine that runs as root and does not map user IDs")
	}
	if refused := r.disksRefused.Load(); refused != nil {
		return *refused
	}
	return nil
}

// ProbeFaultyDisks finds out whether the engine allows faulty disks by mounting them once, and makes Abilities report the result. It starts
// a container with CAP_SYS_ADMIN, so call it only if disk faults are of interest. It returns an error only if the attempt was inconclusive.
func (r *Runtime) ProbeFaultyDisks(ctx context.Context) error {
	if r.checkFaultyDisks() != nil {
		return nil //nolint:nilerr // Abilities reports it
	}
	run, err := r.newOwnRun()
	if err != nil {
		return err
	}
	s := &site{runtime: r, run: run}
	err = s.mountFaultyDisks(ctx)
	if errors.Is(err, harness.ErrUnsupported) {
		r.disksRefused.Store(new(err))
		err = nil
	}
	if closeErr := s.Close(ctx, false); closeErr != nil {
		return errors.Join(err, closeErr, run.Leave(false))
	}
	return errors.Join(err, run.Close(false))
}

// mountFaultyDisks starts the helper that serves the site's disks. If the engine refuses, the error wraps harness.ErrUnsupported.
func (s *site) mountFaultyDisks(ctx context.Context) error {
	r := s.runtime
	if err := r.checkFaultyDisks(); err != nil {
		return err
	}
	name := s.name("_mount")
	config, err := r.helperConfig(ctx, s.labels(), faultcommand.SharedDisks, backingDir, path.Join(sharedDir, mountDirName), name)
	if err != nil {
		return err
	}
	backing, err := s.openBacking(ctx, config)
	if err != nil {
		return err
	}
	dir, err := s.createVolume(ctx, name, s.labels(map[string]string{labelMount: "true"}))
	if err != nil {
		return err
	}
	host := mountHost(dir)
	host.CapAdd = append(host.CapAdd, "CHOWN", "DAC_OVERRIDE", "FOWNER") // the files belong to the members' user
	host.Devices = []container.DeviceMapping{{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rwm"}}
	inUse := mount.Mount{Type: mount.TypeVolume, Source: name, Target: "/in-use"} // keeps docker volume prune away
	s.setMounts(host, append(host.Mounts, backing, inUse))
	config.NetworkDisabled = true
	helper, err := s.startHelper(ctx, name, config, host)
	if err != nil {
		// Nothing was mounted. unmountVolume would need the same permissions.
		_, removeErr := r.engine.VolumeRemove(context.WithoutCancel(ctx), name, client.VolumeRemoveOptions{})
		return errors.Join(refusedMount(ctx, "start a container with /dev/fuse, CAP_SYS_ADMIN and a shared mount", err), removeErr)
	}
	served, err := faultydisk.Connect(helper, helper.output, func() error { return helper.wait(ctx) })
	if err != nil {
		return refusedMount(ctx, "let a container mount a FUSE file system", err)
	}
	s.faulty = &faultyMount{Mount: served, volume: name, path: path.Join(dir, mountDirName)}
	return refusedMount(ctx, "pass one container's mount on to another", s.checkPropagated(ctx))
}

// refusedMount returns the error for an engine that did not do what is described, or nil if err is nil.
func refusedMount(ctx context.Context, what string, err error) error {
	if err == nil || ctx.Err() != nil || client.IsErrConnectionFailed(err) {
		return err
	}
	return harness.Unsupported(fmt.Sprintf("cannot inject disk faults because the container engine did not %s (%v)", what, err))
}

// checkPropagated returns an error unless a change that a container makes to its disk reaches the file system's server. That the engine
// binds the disk's directory proves nothing: if the mount has not propagated, Podman creates an ordinary directory in its place.
func (s *site) checkPropagated(ctx context.Context) error {
	const probe = "_probe" // not a valid disk name
	if err := s.makeBackingDir(ctx, probe); err != nil {
		return err
	}
	before, err := s.faulty.Status(probe)
	if err != nil {
		return err
	}
	name := s.name("_mount.probe")
	if err := s.run.Note("container", name); err != nil {
		return err
	}
	config, err := s.runtime.helperConfig(ctx, s.labels(), faultcommand.Touch, diskMount)
	if err != nil {
		return err
	}
	config.NetworkDisabled = true
	host := &container.HostConfig{NetworkMode: "none"}
	s.setMounts(host, []mount.Mount{s.faulty.bind(probe)})
	if _, err := s.runtime.runOnce(ctx, name, config, host); err != nil {
		return err
	}
	after, err := s.faulty.Status(probe)
	if err == nil && after.Changes == before.Changes {
		return errors.New("a test container's write bypassed the faulty disk. The engine's volumes must be on a shared mount")
	}
	return err
}

// bind returns the mount of the named disk for a member.
func (f *faultyMount) bind(disk string) mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: path.Join(f.path, disk), Target: diskMount}
}

// mountHost returns the settings of a helper that mounts or unmounts file systems in a directory of the engine's host.
func mountHost(dir string) *container.HostConfig {
	shared := &mount.BindOptions{Propagation: mount.PropagationRShared}
	return &container.HostConfig{
		NetworkMode: "none",
		CapDrop:     []string{"ALL"},
		CapAdd:      []string{"SYS_ADMIN"},
		SecurityOpt: []string{"apparmor=unconfined", "label=disable"}, // the default profiles deny mount(2)
		Mounts:      []mount.Mount{{Type: mount.TypeBind, Source: dir, Target: sharedDir, BindOptions: shared}},
	}
}

// unmountFaultyDisks stops the site's helper, which releases the members that are blocked on a disk, and removes the mount's volume. If the
// helper has failed, the volume is left for unmountVolume.
func (s *site) unmountFaultyDisks(ctx context.Context) error {
	if s.faulty == nil || s.faulty.Close() != nil {
		return nil //nolint:nilerr // see above
	}
	if err := s.runtime.discard(ctx, s.faulty.volume); err != nil { // the helper has the volume's name
		return err
	}
	_, err := s.runtime.engine.VolumeRemove(ctx, s.faulty.volume, client.VolumeRemoveOptions{})
	if isNotFound(err) {
		return nil
	}
	return err
}

// unmountVolume removes the mount that a killed helper has left in a volume, if there is one.
func (r *Runtime) unmountVolume(ctx context.Context, name string) error {
	found, err := r.engine.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
	if err != nil {
		return err
	}
	if err := r.checkHelper("removing faulty disks"); err != nil {
		return err
	}
	config, err := r.helperConfig(ctx, map[string]string{labelRun: found.Volume.Labels[labelRun]}, faultcommand.Unmount, name)
	if err != nil {
		return err
	}
	config.NetworkDisabled = true
	_, err = r.runOnce(ctx, name+".unmount", config, mountHost(found.Volume.Mountpoint))
	return err
}
