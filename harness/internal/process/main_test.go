package process

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// asHarness is the environment variable that makes the test binary start one child process and wait to be killed.
const asHarness = "PROCESS_TEST_HARNESS"

// asSpinner is the environment variable that makes the test binary spin on several threads.
const asSpinner = "PROCESS_TEST_SPINNER"

// spinnerThreads is the number of threads that spinForever keeps busy.
const spinnerThreads = 8

func TestMain(m *testing.M) {
	linked.Main()
	switch {
	case os.Getenv(asSpinner) != "":
		spinForever()
	case os.Getenv(asHarness) != "":
		actAsHarness()
	default:
		os.Exit(m.Run())
	}
}

// spinForever keeps spinnerThreads threads busy until the process is killed.
func spinForever() {
	for range spinnerThreads {
		go func() {
			for runtime.LockOSThread(); ; { // lock once, then busy-loop on that thread
			}
		}()
	}
	select {}
}

// actAsHarness starts a child process in the way that the runtime starts a member, prints the child's PID and waits to be killed.
func actAsHarness() {
	runtime.LockOSThread() // reserve the main thread, which lives as long as the process
	cmd := exec.Command("sleep", "1000")
	if err := subprocess.NewStarter().Start(cmd); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	churnThreads() // must not kill the child process
	fmt.Println(cmd.Process.Pid)
	<-time.After(time.Hour) // without a timer, the Go runtime would report a deadlock and exit
}

// churnThreads makes the Go runtime start and terminate many threads.
func churnThreads() {
	var wg sync.WaitGroup
	for range 500 {
		wg.Go(runtime.LockOSThread) // a goroutine that exits while locked terminates its thread
	}
	wg.Wait()
}
