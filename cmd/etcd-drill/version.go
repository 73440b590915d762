package main

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// version names a build from sources without git: go build -ldflags "-X main.version=v1.2.3" ./cmd/etcd-drill
var version = ""

func toolVersion() string {
	info, _ := debug.ReadBuildInfo()
	return cmp.Or(version, versionOf(info))
}

// versionOf returns the tag of a release, or the revision of another build. A build from sources without git has neither.
func versionOf(info *debug.BuildInfo) string {
	if info == nil || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return "devel"
	}
	if !module.IsPseudoVersion(info.Main.Version) {
		return info.Main.Version
	}
	revision, _ := module.PseudoVersionRev(info.Main.Version) // its only error is that of another version
	return revision + semver.Build(info.Main.Version)
}

func newVersion() *cobra.Command {
	var out output
	cmd := &cobra.Command{
		Use:     "version",
		GroupID: groupMachine,
		Short:   "print the versions of etcd-drill and of the etcd that it runs",
		Args:    noArgs,
		RunE: func(*cobra.Command, []string) error {
			known := struct {
				Version string `json:"version"`
				Go      string `json:"go"`
				Etcd    string `json:"etcd"`
			}{toolVersion(), runtime.Version(), release.Default}
			if out.json() {
				return report.WriteJSON(os.Stdout, known)
			}
			_, err := fmt.Printf("etcd-drill %s, built with %s\netcd %s, unless --etcd names another\n", known.Version, known.Go, known.Etcd)
			return err
		},
	}
	out.add(cmd.Flags())
	return cmd
}
