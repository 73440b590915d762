// Package docker runs etcd members as containers: a harness.Runtime on testcontainers-go and the engine's own client, both
// of which only this package knows.
//
// It assumes nothing about the machine that the engine runs on: whether folders are shared with it and whether container
// addresses can be reached is found out, not guessed. It must not know what the members are for.
//
// What is released here stays, but nothing new is promised: programs of others use the public packages.
package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// Sharing says where members keep their data.
type Sharing string

// The ways to keep data. SharingAuto takes folders of this machine if the engine sees them, and volumes otherwise.
const (
	SharingAuto   Sharing = ""
	SharingBind   Sharing = "bind"
	SharingVolume Sharing = "volume"
)

// Reach says how this machine connects to members.
type Reach string

// The ways to connect. ReachAuto takes the containers' own addresses if this machine has a leg in their network, and ports
// published on the engine's machine otherwise.
const (
	ReachAuto      Reach = ""
	ReachAddress   Reach = "address"
	ReachPublished Reach = "published"
)

// Config says what a Runtime runs and how. The zero value finds out everything by itself.
type Config struct {
	// Etcd is the etcd to run by default, as release.Parse returns it; the linked one if empty, or else release.Default.
	Etcd string
	// Linked is the etcd that is part of this program. An image is made of it where the engine has no official one.
	Linked release.Linked
	// CacheDir is where programs that were built from source are kept, and versions that images printed. Required.
	CacheDir string
	// Program is the etcd-drill that runs in the network of members to drop packets there; empty for none. It calls packets.Serve when its
	// first argument is PacketsCommand.
	Program string
	// Progress is told about long work in words; nil for nobody.
	Progress func(string)
	// Log receives what may help to understand a decision; nil for silence.
	Log     *slog.Logger
	Sharing Sharing
	Reach   Reach
}

// Runtime runs members on one container engine. It is safe for concurrent use.
type Runtime struct {
	cfg      Config
	engine   *client.Client
	provider *testcontainers.DockerProvider
	info     system.Info
	about    engineFacts
	images   *release.Stock[image]
	stall    time.Duration // how long a registry may send nothing
}

var (
	_ harness.Runtime  = (*Runtime)(nil)
	_ harness.Resident = (*Runtime)(nil)
)

// ErrReaperOn is returned by New when testcontainers would start its reaper: a privileged container of an image that must be
// pulled, and that may remove members while a drill looks at their remains. See DisableReaper.
var ErrReaperOn = errors.New("the reaper of testcontainers is on")

// DisableReaper prepares testcontainers for this process: no reaper, and no lines on standard error. Programs call it once,
// before anything else uses testcontainers, which reads its configuration only once; it sets the environment variable
// TESTCONTAINERS_RYUK_DISABLED. It fails if it comes too late. Leftovers of dead runs are removed by Runtime.Sweep instead.
func DisableReaper() error {
	if err := os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"); err != nil {
		return fmt.Errorf("disable reaper: %w", err)
	}
	tclog.SetDefault(tclog.NewNoopLogger())
	if !testcontainers.ReadConfig().Config.RyukDisabled {
		return fmt.Errorf("disable reaper: testcontainers has already read its configuration: %w", ErrReaperOn)
	}
	return nil
}

// New connects to the engine that DOCKER_HOST, the current docker context or the usual socket names. It returns an error
// wrapping ErrNoEngine, ErrNotPermitted or ErrReaperOn where that is the reason. The caller closes the Runtime.
func New(ctx context.Context, cfg Config) (*Runtime, error) {
	if err := complete(&cfg); err != nil {
		return nil, err
	}
	if !testcontainers.ReadConfig().Config.RyukDisabled {
		return nil, fmt.Errorf("open docker runtime: %w (set TESTCONTAINERS_RYUK_DISABLED=true)", ErrReaperOn)
	}
	engine, err := connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("open docker runtime: %w", err)
	}
	r := &Runtime{cfg: cfg, engine: engine, stall: pullStall}
	r.images = r.newStock()
	if err := r.introduce(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("open docker runtime: %w", err), engine.Close())
	}
	return r, nil
}

func complete(cfg *Config) error {
	if err := os.MkdirAll(cfg.CacheDir, 0o700); err != nil {
		return fmt.Errorf("open docker runtime: %w", err)
	}
	cfg.Etcd = cmp.Or(cfg.Etcd, cfg.Linked.Version, release.Default)
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	return nil
}

// introduce learns what kind of engine this is and hands its client to testcontainers.
func (r *Runtime) introduce(ctx context.Context) error {
	info, err := r.engine.Info(ctx, client.InfoOptions{})
	if err != nil {
		return fmt.Errorf("ask engine about itself: %w", err)
	}
	r.info = info.Info
	if r.about, err = describeEngine(ctx, r.engine); err != nil {
		return err
	}
	if r.about.podman { // which draws a new ID for every answer (pkg/api/handlers/compat/info.go)
		r.info.ID = ""
	}
	r.provider, err = testcontainers.NewDockerProvider(
		testcontainers.WithLogger(tclog.NewNoopLogger()),
		testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge),
	)
	if err != nil {
		return fmt.Errorf("prepare testcontainers: %w", err)
	}
	r.provider.SetClient(guarded{r.engine})
	return nil
}

// Name returns "docker".
func (r *Runtime) Name() string { return "docker" }

// Engine tells the engine from others. Podman has no ID that lasts.
func (r *Runtime) Engine() harness.Engine {
	return harness.Engine{ID: r.info.ID, Host: r.engine.DaemonHost()}
}

// Close ends the connections to the engine. It leaves containers alone; those belong to a Site.
func (r *Runtime) Close() error { return r.engine.Close() }

// Prepare finds, pulls or makes the image of the etcd that is asked for: a folder with its programs, a released version, an image, or
// empty for the default.
func (r *Runtime) Prepare(ctx context.Context, etcd string) (harness.Prepared, error) {
	found, err := r.prepare(ctx, etcd)
	return found.prepared, err
}

// Abilities tells whether nodes can be frozen here, and whether their packets can be dropped.
func (r *Runtime) Abilities(context.Context) (harness.Abilities, error) {
	abilities := harness.Abilities{
		Cut: r.unableToFilter(), LoseMachine: harness.ErrOneMachine,
		FaultyDisks: harness.Unsupported("disks of containers cannot be made to fail; use --runtime process"),
		SlowNetwork: harness.Unsupported("the network of containers cannot be slowed down; use --runtime process"),
	}
	switch {
	case r.info.OSType != "" && r.info.OSType != "linux":
		abilities.Freeze = harness.Unsupported("the engine runs " + r.info.OSType + " containers, which cannot be paused")
	case r.info.CgroupDriver == "none":
		abilities.Freeze = harness.Unsupported("the engine runs without cgroups, so it cannot pause containers")
	}
	return abilities, nil
}

// Sweep removes the containers, networks and volumes that carry the run's ID.
func (r *Runtime) Sweep(ctx context.Context, runID string) (int, error) {
	if runID == "" || strings.ContainsAny(runID, "= \t\n") {
		return 0, fmt.Errorf("sweep: %q is not the ID of a run", runID)
	}
	removed, err := r.remove(ctx, runID, everything)
	if err != nil {
		return removed, fmt.Errorf("sweep run %s: %w", runID, err)
	}
	return removed, nil
}
