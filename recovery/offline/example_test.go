package offline_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func ExampleCheck() {
	// The worker is usually the current binary. Its main function (here, TestMain) detects the environment variable, calls
	// offline.Serve(os.Stdin, os.Stdout, os.Stderr) and exits.
	binary, err := os.Executable()
	if err != nil {
		log.Fatal(err)
	}
	worker := offline.Worker{
		Path:    binary,
		Env:     []string{"ETCD_DRILL_TEST_WORKER=serve"},
		Scratch: os.TempDir(),
	}

	backup, err := offline.Check(context.Background(), worker, recovery.SavedSnapshot, "../testdata/k3s-snapshot")
	switch {
	case recovery.ProvedBad(err):
		fmt.Println("the backup is corrupt:", err)
	case err != nil:
		fmt.Println("the backup could not be checked:", err)
	default:
		fmt.Println("checksum verified:", backup.Hashed())
		fmt.Println("distribution:", backup.Distribution)
	}
	// Output:
	// checksum verified: true
	// distribution: k3s
}
