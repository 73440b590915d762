package main

import (
	"cmp"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/toolversion"
)

// version overrides the version of a build without VCS information: go build -ldflags "-X main.version=v1.2.3" ./cmd/etcd-drill
var version = ""

func toolVersion() string { return cmp.Or(version, toolversion.OfCommand()) }

// versionInfo is the output of the version command.
type versionInfo struct {
	Version string `json:"version"`
	Go      string `json:"go"`
	Etcd    string `json:"etcd"` // the default etcd release
}

func newVersion(proc *process) *cobra.Command {
	var out output
	cmd := &cobra.Command{
		Use:   "version",
		Short: "print the etcd-drill version and the default etcd version",
		Args:  noArgs,
		RunE: func(*cobra.Command, []string) error {
			info := versionInfo{Version: toolVersion(), Go: runtime.Version(), Etcd: release.Default}
			if out.json() {
				return report.WriteJSON(proc.stdout, info)
			}
			_, err := fmt.Fprintf(proc.stdout, "etcd-drill %s, built with %s\netcd %s (use --etcd to select a different build)\n",
				info.Version, info.Go, info.Etcd)
			return err
		},
	}
	out.add(cmd.Flags())
	return cmd
}
