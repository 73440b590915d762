package process

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

var _ harness.ToolRunner = (*node)(nil)

// RunTool implements harness.ToolRunner.
func (n *node) RunTool(ctx context.Context, tool harness.Tool) error {
	path := filepath.Join(filepath.Dir(n.binary), tool.Program)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return harness.Unsupported("the etcd build has no " + tool.Program)
	}
	cmd := exec.CommandContext(ctx, path, tool.Args...) //nolint:gosec // running the build's tool is the purpose
	cmd.Dir = tool.Dir
	cmd.Env = append(environment(), tool.Env...)
	cmd.Stdout = tool.Output
	cmd.Stderr = tool.Output
	cmd.WaitDelay = 5 * time.Second // a child process may keep the pipes open
	if tool.Connect {
		endpoint, err := n.Endpoint(ctx)
		if err != nil {
			return err
		}
		cmd.Env = append(cmd.Env, "ETCDCTL_ENDPOINTS="+endpoint.Client)
	}
	return n.site.runWithName(ctx, cmd, subprocess.Name(n.site.run.ID(), n.spec.Name+"-"+tool.Program))
}
