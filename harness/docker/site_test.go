package docker

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// openSite opens a site of its own whose run keeps its record in the returned file.
func openSite(t *testing.T, cfg Config) (*site, string) {
	t.Helper()
	runtime, err := New(t.Context(), OnTheGiven(t, cfg))
	NeedEngine(t, err)
	t.Cleanup(func() { check(t, runtime.Close()) })
	state := t.TempDir()
	run, err := harness.NewRun(harness.RunConfig{StateDir: state, WorkDir: filepath.Join(t.TempDir(), "work")})
	check(t, err)
	t.Cleanup(func() { check(t, run.Close(false)) })
	opened, err := runtime.Open(t.Context(), run)
	check(t, err)
	t.Cleanup(func() { check(t, opened.Close(t.Context(), false)) })
	return opened.(*site), filepath.Join(state, run.ID()+".jsonl")
}

// TestWhatIsBeingMadeWhenARunIsInterruptedIsRemoved interrupts a site that asks for its network. The engine goes on with a
// request whose sender is gone, so what was asked for came into being after everything had been removed.
func TestWhatIsBeingMadeWhenARunIsInterruptedIsRemoved(t *testing.T) {
	s, _ := openSite(t, Config{})
	for range 5 {
		state := t.TempDir()
		run, err := harness.NewRun(harness.RunConfig{StateDir: state, WorkDir: filepath.Join(t.TempDir(), "work")})
		check(t, err)
		err = interrupted(t, filepath.Join(state, run.ID()+".jsonl"), "network", func(ctx context.Context) error {
			opened, err := s.runtime.Open(ctx, run)
			if err != nil {
				return err
			}
			return opened.Close(t.Context(), false) // the interruption came too late
		})
		if err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("a site that was interrupted while it was opened returned %v", err)
		}
		late := await.Until(t.Context(), await.Condition{Name: "something late", Interval: 50 * time.Millisecond, Timeout: time.Second},
			func(ctx context.Context) error {
				left, err := s.runtime.Left(ctx, run.ID())
				if err == nil && len(left) == 0 {
					err = errors.New("nothing is left")
				}
				return err
			})
		if late == nil {
			t.Error("something came into being after the site was closed")
		}
		_, err = s.runtime.Sweep(t.Context(), run.ID())
		check(t, errors.Join(err, run.Close(false)))
	}
}

// interrupted calls do, interrupts it as soon as its run has noted something of this kind, and returns its error.
func interrupted(t *testing.T, record, kind string, do func(context.Context) error) error {
	t.Helper()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	done := make(chan error, 1)
	go func() { done <- do(ctx) }()
	check(t, await.Until(t.Context(), await.Condition{Name: "the note of a " + kind, Interval: time.Millisecond},
		func(context.Context) error {
			if !slices.ContainsFunc(notes(t, record), func(note string) bool { return strings.HasPrefix(note, kind+" ") }) {
				return errors.New("it has not been noted")
			}
			return nil
		}))
	interrupt()
	return <-done
}

// TestInterruptedLookAtSharingLeavesNothing interrupts it when it asks for its container, as Ctrl-C does.
func TestInterruptedLookAtSharingLeavesNothing(t *testing.T) {
	NeedFolders(t)
	s, _ := openSite(t, Config{})
	for range 5 {
		state := t.TempDir()
		run, err := harness.NewRun(harness.RunConfig{StateDir: state, WorkDir: filepath.Join(t.TempDir(), "work")})
		check(t, err)
		err = interrupted(t, filepath.Join(state, run.ID()+".jsonl"), "container", func(ctx context.Context) error {
			return (&site{runtime: s.runtime, run: run, image: s.image}).openStorage(ctx, SharingBind)
		})
		if err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("a look that was interrupted returned %v", err)
		}
		if left, err := s.runtime.Left(t.Context(), run.ID()); err != nil || len(left) > 0 {
			t.Errorf("left behind: %q, %v", left, err)
		}
		_, err = s.runtime.Sweep(t.Context(), run.ID())
		check(t, errors.Join(err, run.Close(false)))
	}
}

// TestEverythingIsLabelledAndNoted compares what the engine holds with the run's record.
func TestEverythingIsLabelledAndNoted(t *testing.T) {
	for _, sharing := range []Sharing{SharingBind, SharingVolume} {
		t.Run(string(sharing), func(t *testing.T) {
			s, record := openSite(t, Config{Sharing: sharing})
			n := startNode(t, s, "m1", "--data-dir=/disk/data")
			noted := notes(t, record)
			for _, sweep := range s.runtime.sweeps(client.Filters{}.Add("label", labelRun+"="+s.run.ID()), everything) {
				items, err := sweep.list(t.Context())
				check(t, err)
				if len(items) == 0 && (sweep.kind != "volume" || sharing == SharingVolume) {
					t.Errorf("no %s carries the run's label", sweep.kind)
				}
				for _, item := range items {
					if !slices.Contains(noted, sweep.kind+" "+item.name) {
						t.Errorf("%s %s is not in the run's record %q", sweep.kind, item.name, noted)
					}
				}
			}
			found, err := s.runtime.engine.ContainerInspect(t.Context(), n.box.GetContainerID(), client.ContainerInspectOptions{})
			check(t, err)
			if got := found.Container.Config.Labels[labelNode]; got != "m1" {
				t.Errorf("the node's label is %q", got)
			}
			if name := found.Container.Name; name != "/etcd-drill-"+s.run.ID()+"-m1" {
				t.Errorf("the container's name is %q", name)
			}
		})
	}
}

// TestCloseKeepsDisks closes a site twice: first without its data, then with it.
func TestCloseKeepsDisks(t *testing.T) {
	for _, sharing := range []Sharing{SharingBind, SharingVolume} {
		t.Run(string(sharing), func(t *testing.T) {
			s, _ := openSite(t, Config{Sharing: sharing})
			_, err := s.NewDisk(t.Context(), "d1")
			check(t, err)
			kept := func() bool {
				if sharing == SharingBind {
					_, err := os.Stat(filepath.Join(s.run.WorkDir(), "disks", "d1"))
					return err == nil
				}
				_, err := s.runtime.engine.VolumeInspect(t.Context(), s.name("d1"), client.VolumeInspectOptions{})
				return err == nil
			}
			check(t, s.Close(t.Context(), true))
			if !kept() {
				t.Error("the disk is gone although it was to be kept")
			}
			check(t, s.Close(t.Context(), false))
			if kept() {
				t.Error("the disk is still there")
			}
		})
	}
}

// TestNothingIsExposed looks at what the engine publishes: nothing where addresses are reached, else on loopback only.
func TestNothingIsExposed(t *testing.T) {
	for _, reach := range []Reach{ReachAuto, ReachPublished} {
		t.Run(string(reach), func(t *testing.T) {
			s, _ := openSite(t, Config{Reach: reach})
			n := startNode(t, s, "m1", "--data-dir=/disk/data")
			found, err := s.runtime.engine.ContainerInspect(t.Context(), n.box.GetContainerID(), client.ContainerInspectOptions{})
			check(t, err)
			published := 0
			for _, bindings := range found.Container.HostConfig.PortBindings {
				for _, binding := range bindings {
					published++
					if !binding.HostIP.IsLoopback() {
						t.Errorf("a port is published at %s", binding.HostIP)
					}
				}
			}
			if want := map[bool]int{false: 0, true: 2}[s.link.published]; published != want {
				t.Errorf("%d ports are published, want %d", published, want)
			}
			networks := found.Container.NetworkSettings.Networks
			if len(networks) != 1 || networks[s.link.name] == nil {
				t.Errorf("the node is in networks %v", networks)
			}
			network, err := s.runtime.engine.NetworkInspect(t.Context(), s.link.id, client.NetworkInspectOptions{})
			check(t, err)
			if network.Network.Internal == s.link.published {
				t.Errorf("internal: %t, published: %t", network.Network.Internal, s.link.published)
			}
			if saysSo := len(s.Assumed()) > 0; saysSo != s.link.published {
				t.Errorf("what could not be made sure of: %q", s.Assumed())
			}
		})
	}
}

// TestTestcontainersDoesNothingUnasked: no network of its own, no pull.
func TestTestcontainersDoesNothingUnasked(t *testing.T) {
	s, _ := openSite(t, Config{})
	before := networkNames(t, s)
	startNode(t, s, "m1", "--data-dir=/disk/data")
	if after := networkNames(t, s); !slices.Equal(before, after) {
		t.Errorf("starting a node made networks: %q before, %q after", before, after)
	}
	// An engine need not have the default network that testcontainers would then make.
	shown, err := s.runtime.provider.Client().NetworkList(t.Context(), client.NetworkListOptions{})
	if err != nil || len(shown.Items) != 1 || shown.Items[0].Name != testcontainers.Bridge {
		t.Errorf("testcontainers is shown networks %v, %v", shown.Items, err)
	}
	disk, err := s.NewDisk(t.Context(), "d2")
	check(t, err)
	s.image = "etcd-drill.invalid/none:1"
	made, err := s.NewNode(t.Context(), harness.NodeSpec{Name: "m2", Disk: disk})
	check(t, err)
	if err := made.Start(t.Context()); err == nil || !strings.Contains(err.Error(), "it is not on the engine") {
		t.Errorf("starting a node without an image returned %v", err)
	}
}

// TestStartTellsTheEnginesReason lets the engine refuse, for want of the folder that a node's disk lies in.
func TestStartTellsTheEnginesReason(t *testing.T) {
	s, _ := openSite(t, Config{Sharing: SharingBind})
	disk, err := s.NewDisk(t.Context(), "m1")
	check(t, err)
	made, err := s.NewNode(t.Context(), harness.NodeSpec{Name: "m1", Disk: disk})
	check(t, err)
	dir := disk.(*bindDisk).Dir()
	check(t, os.Remove(dir))
	err = made.Start(t.Context())
	if err == nil || !strings.Contains(err.Error(), "m1") || !strings.Contains(err.Error(), dir) {
		t.Errorf("starting a node without its disk returned %v", err)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("the engine made the missing folder")
	}
	if exit, err := made.Wait(t.Context()); !errors.Is(err, harness.ErrNeverStarted) {
		t.Errorf("a node that could not be started ended with %+v, %v", exit, err)
	}
}

// TestStartTellsTheLogToo takes a node's network away between two starts.
func TestStartTellsTheLogToo(t *testing.T) {
	s, _ := openSite(t, Config{})
	n := startNode(t, s, "m1", "--version")
	_, err := n.Wait(t.Context())
	check(t, err)
	check(t, s.runtime.vacate(t.Context(), s.link.id))
	_, err = s.runtime.engine.NetworkRemove(t.Context(), s.link.id, client.NetworkRemoveOptions{})
	check(t, err)
	err = n.Start(t.Context())
	if err == nil || !strings.Contains(err.Error(), s.link.id[:12]) || !strings.Contains(err.Error(), "etcd Version") {
		t.Errorf("starting a node without its network returned %v", err)
	}
}

func TestRemoteHost(t *testing.T) {
	for host, want := range map[string]string{
		"unix:///var/run/docker.sock": "", "npipe:////./pipe/docker_engine": "", "tcp://127.0.0.1:2375": "",
		"tcp://localhost:2375": "", "tcp://[::1]:2375": "", "tcp://docker:2375": "docker", "https://10.1.2.3:2376": "10.1.2.3",
	} {
		if got, remote := remoteHost(host); got != want || remote != (want != "") {
			t.Errorf("remoteHost(%q) = %q, %t", host, got, remote)
		}
	}
}

func startNode(t *testing.T, s *site, name string, args ...string) *node {
	t.Helper()
	disk, err := s.NewDisk(t.Context(), name)
	check(t, err)
	made, err := s.NewNode(t.Context(), harness.NodeSpec{Name: name, Disk: disk, Args: args})
	check(t, err)
	check(t, made.Start(t.Context()))
	return made.(*node)
}

func notes(t *testing.T, record string) (noted []string) {
	t.Helper()
	text, err := os.ReadFile(record)
	check(t, err)
	for line := range strings.Lines(string(text)) {
		var item struct{ Kind, Name string }
		check(t, json.Unmarshal([]byte(line), &item))
		noted = append(noted, item.Kind+" "+item.Name)
	}
	return noted
}

// networkNames lists the networks that this test or testcontainers could have made.
func networkNames(t *testing.T, s *site) (names []string) {
	t.Helper()
	listed, err := s.runtime.engine.NetworkList(t.Context(), client.NetworkListOptions{})
	check(t, err)
	for _, item := range listed.Items {
		if item.Labels[labelRun] == s.run.ID() || item.Name == testcontainers.ReaperDefault {
			names = append(names, item.Name)
		}
	}
	slices.Sort(names)
	return names
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
