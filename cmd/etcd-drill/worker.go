package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/harness/docker"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
	"github.com/etcd-drill/etcd-drill/harness/kube/inside"
	"github.com/etcd-drill/etcd-drill/harness/packets"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// workerCommand is how this program starts itself to open files of unknown health, which may end the process that does it.
const workerCommand = "__worker"

// ownCommands are those with which this program starts itself: as a worker, in the network of a member to drop packets there, to show
// faulty disks to members, and in the pod of a member.
func ownCommands() []*cobra.Command {
	hidden := func(name string, args cobra.PositionalArgs, run func(*cobra.Command, []string) error) *cobra.Command {
		return &cobra.Command{Use: name, Hidden: true, Args: args, RunE: run}
	}
	return []*cobra.Command{
		hidden(workerCommand, noArgs, func(*cobra.Command, []string) error {
			return offline.Serve(os.Stdin, os.Stdout, os.Stderr)
		}),
		hidden(docker.PacketsCommand, cobra.ExactArgs(1), func(cmd *cobra.Command, args []string) error {
			return packets.Serve(cmd.Context(), args[0], os.Stdout)
		}),
		hidden(faultydisk.Command, cobra.ExactArgs(3), func(_ *cobra.Command, args []string) error {
			return faultydisk.Serve(args[0], args[1], args[2], os.Stdin, os.Stdout)
		}),
		hidden(inside.Command, cobra.ExactArgs(1), func(cmd *cobra.Command, args []string) error {
			return inside.Do(cmd.Context(), args[0], os.Stdin, os.Stdout)
		}),
	}
}
