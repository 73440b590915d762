package docker

import (
	"cmp"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
)

// newOwnRun opens a run for resources that the runtime needs before a drill's run exists. The run's record lets "etcd-drill clean" and
// later runs remove those resources if this process dies.
func (r *Runtime) newOwnRun() (*harness.Run, error) {
	id := harness.NewRunID()
	dir := cmp.Or(r.cfg.StateDir, r.cfg.CacheDir)
	return harness.NewRun(harness.RunConfig{
		ID:       id,
		StateDir: dir,
		WorkDir:  filepath.Join(dir, id+".work"),
		Runtime:  r.Name(),
		Engine:   r.Engine(),
	})
}
