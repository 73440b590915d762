package harness

import (
	"context"
	"io"
)

// ToolRunner is an optional interface for a Node that can run the tools of its etcd build on local files. Unlike Disk.Run, it can connect
// them to the node.
type ToolRunner interface {
	// RunTool runs the tool and waits for it to exit. A non-zero exit code is an *ExitError. If the build lacks the tool, the error wraps
	// ErrUnsupported. When ctx is done, the tool is killed.
	RunTool(ctx context.Context, tool Tool) error
}

// Tool is an invocation of etcdctl or etcdutl by a ToolRunner.
type Tool struct {
	// Program is "etcdctl" or "etcdutl".
	Program string
	Args    []string
	// Env holds additional environment variables, each as NAME=VALUE.
	Env []string
	// Connect sets ETCDCTL_ENDPOINTS to the client URL of the node, which must be running.
	Connect bool
	// Dir is a local directory. The tool's working directory contains its files. Do not use it while the tool runs. If it has a
	// subdirectory, the tool works in Dir itself, or the error wraps ErrUnsupported.
	Dir string
	// File is the name of a file that the tool may create or change. Afterward, Dir contains the result.
	File string
	// Output receives the tool's standard output and standard error.
	Output io.Writer
}

// RunTool runs a tool of the member's etcd build. The error wraps ErrUnsupported if the runtime cannot do this, or if the build lacks the
// tool.
func (m *Member) RunTool(ctx context.Context, tool Tool) error {
	node, ok := m.node.(ToolRunner)
	if !ok {
		return Unsupported("this runtime cannot run " + tool.Program + " on local files")
	}
	return node.RunTool(ctx, tool)
}
