package doctor

import (
	"cmp"
	"context"
	"os/exec"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/process"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

// etcdFinding reports where a default drill would get its etcd binaries.
func etcdFinding(ctx context.Context, cfg host.Config, e engine) Finding {
	etcd := cmp.Or(cfg.Etcd, release.Default)
	f := Finding{What: "etcd " + etcd, State: Yes, Impact: "members can run"}
	_, built := release.Cached(release.Request{Version: etcd, CacheDir: cfg.CacheDir})
	_, goErr := exec.LookPath("go")
	switch {
	case release.IsFolder(etcd) && e.runtime == host.Process:
		return checkBinaries(ctx, cfg, f)
	case release.IsFolder(etcd):
		f.Detail = "the first run loads the binaries in this directory into the container engine"
	case e.runtime == host.Docker && e.image != "":
		f.Detail = "image " + e.image + " is available locally"
	case cfg.Linked.Is(etcd):
		f.Detail = cfg.Linked.Origin()
	case built:
		f.Detail = "already built in " + cfg.CacheDir
	case release.IsVersion(etcd) && goErr == nil:
		f.Detail = "not built yet; the first run builds it from source, which takes about a minute"
	case e.runtime == host.Docker:
		f.State = Unknown
		f.Detail = "the image is not available locally; the registry was not checked"
		f.Impact = "the first run tries to pull the image"
	default:
		f.State = No
		f.Fatal = true
		f.Detail = "not found, and Go is not installed to build it"
		f.Impact = "nothing can run"
		f.Remedy = "install Go 1.26 or newer, or use --etcd to specify a directory with etcd, etcdutl and etcdctl"
	}
	return f
}

// checkBinaries completes f by running the binaries in the --etcd directory to get their version.
func checkBinaries(ctx context.Context, cfg host.Config, f Finding) Finding {
	prepared, err := process.New(process.Config{Etcd: cfg.Etcd, CacheDir: cfg.CacheDir}).Prepare(ctx, "")
	if err != nil {
		f = fatalFinding(f.What, err, "nothing can run")
		f.Remedy = "specify a different directory with --etcd, or omit the flag"
		return f
	}
	f.Detail = "version " + prepared.Version
	return f
}
