package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/docker"
	"github.com/etcd-drill/etcd-drill/harness/host"
)

// engine is what was found of the container engine, and where members would run.
type engine struct {
	runtime host.Choice // Docker or Process
	finding Finding
	present string // the image of etcd, if the engine has it
}

// examineWithin bounds every question to an engine.
const examineWithin = time.Minute

func examineEngine(ctx context.Context, cfg host.Config) (engine, error) {
	ctx, cancel := context.WithTimeout(ctx, examineWithin)
	defer cancel()
	wanted, err := cfg.Settled()
	if err != nil {
		return engine{}, err
	}
	cfg.Choice = host.Docker
	opened, err := host.Open(ctx, cfg)
	if err != nil {
		return withoutEngine(wanted, err), nil
	}
	defer opened.Close() //nolint:errcheck // nothing is lost by closing
	rt, ok := opened.Runtime.(*docker.Runtime)
	if !ok {
		return engine{}, errors.New("examine engine: the runtime of engines is another one")
	}
	found := engine{runtime: host.Docker}
	if wanted == host.Process {
		found.runtime = host.Process
	}
	facts, err := rt.Facts(ctx)
	if err != nil {
		return withoutEngine(wanted, err), nil
	}
	found.finding = Finding{
		What: "container engine", State: Yes, Means: "members can run in containers",
		Seen: fmt.Sprintf("%s, API %s, %s/%s, cgroup version %s, at %s",
			facts.Name, facts.API, facts.OS, facts.Arch, facts.Cgroup, facts.Host),
	}
	if found.present, err = rt.Present(ctx); err != nil {
		return engine{}, err
	}
	return found, nil
}

func withoutEngine(wanted host.Choice, reason error) engine {
	f := Finding{
		What: "container engine", State: No, Seen: oneLine(reason),
		Means: "members run as plain processes", Do: "to use containers, start an engine or set DOCKER_HOST",
	}
	var connect *docker.ConnectError
	if errors.As(reason, &connect) && connect.Kind != nil {
		f.Seen, f.Do = fmt.Sprintf("%v at %s", connect.Kind, connect.Host), connect.Hint
	}
	found := engine{runtime: host.Process}
	if wanted == host.Docker {
		found.runtime, f.Fatal, f.Means = host.Docker, true, "nothing can run with --runtime docker"
	}
	found.finding = f
	return found
}

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }
