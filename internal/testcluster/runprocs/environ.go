package runprocs

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/process"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// environOf returns a process's environment. It returns nil for other users' processes, and always on some systems.
//
// While a process executes a new program, Linux shows its environment as empty or cut short. That is exactly the state in which a script
// leaves a command that it has started in the background, so environOf reads it again until it is complete.
func environOf(ctx context.Context, proc *process.Process) (variables []string) {
	condition := await.Condition{Name: "the environment", Interval: time.Millisecond, Timeout: 5 * time.Second}
	ctx = context.WithoutCancel(ctx)                              // a canceled read would hide a process that must be killed
	_ = await.Until(ctx, condition, func(context.Context) error { // after a timeout, the last reading must do
		text, err := bounded.ReadFile(fmt.Sprintf("/proc/%d/environ", proc.Pid), bounded.Record)
		variables = strings.FieldsFunc(string(text), func(r rune) bool { return r == 0 })
		if err == nil && !isWholeEnvironment(proc.Pid, len(text)) {
			return fmt.Errorf("process %d is executing a new program", proc.Pid)
		}
		return nil
	})
	return variables
}

// isWholeEnvironment reports whether a process has an environment of the given size, or has exited. See proc_pid_stat(5) for the fields.
func isWholeEnvironment(pid int32, size int) bool {
	const stateField, memoryField, codeField, startField, endField = 3, 23, 26, 50, 51
	text, _ := bounded.ReadFile(fmt.Sprintf("/proc/%d/stat", pid), bounded.Record) // fails if the process has exited
	fields := strings.Fields(string(text[strings.LastIndex(string(text), ")")+1:]))
	if len(fields) <= endField-stateField {
		return true
	}
	number := func(field int) uint64 {
		value, _ := strconv.ParseUint(fields[field-stateField], 10, 64)
		return value
	}
	// The kernel sets the address of the code last (load_elf_binary in fs/binfmt_elf.c).
	return number(memoryField) == 0 || number(codeField) != 0 && number(endField)-number(startField) == uint64(size)
}
