package goroutines

import (
	"slices"
	"strings"
	"testing"
)

const (
	stacks = `{"level":"info","msg":"interrupted entSIGQUIT: quit
PC=0x48e0e1 m=0 sigcode=0

goroutine 7 gp=0xc000007a40 m=nil [sync.Mutex.Lock, 3 minutes]:
runtime.gopark(0x736563726574, 0x0?)
	runtime/proc.go:460 +0xce fp=0xc00 sp=0xc00 pc=0x48
internal/sync.(*Mutex).lockSlow(0xc0001)
	internal/sync/mutex.go:149 +0x15d
go.etcd.io/etcd/server/v3/storage/backend.(*batchTx).lock(...)
	go.etcd.io/etcd/server/v3/storage/backend/batch_tx.go:94
{"level":"warn","msg":"an entry in between"}
go.etcd.io/etcd/server/v3/storage/mvcc.(*store).Write(0xc0002, {0x736563726574, 0x6})
	go.etcd.io/etcd/server/v3/storage/mvcc/kvstore_txn.go:150 +0x4a
created by go.etcd.io/etcd/pkg/v3/schedule.NewFIFOScheduler in goroutine 1
	go.etcd.io/etcd/pkg/v3/schedule/schedule.go:98 +0x1

goroutine 8 [semacquire]:
sync.(*Mutex).Lock(...)
	sync/mutex.go:81
go.etcd.io/etcd/server/v3/storage/backend.(*batchTx).lock(...)
	go.etcd.io/etcd/server/v3/storage/backend/batch_tx.go:94
go.etcd.io/etcd/server/v3/storage/mvcc.(*store).Write(0xc0002)
	go.etcd.io/etcd/server/v3/storage/mvcc/kvstore_txn.go:150 +0x4a

goroutine 9 [semacquire, 9 minutes]:
sync.(*WaitGroup).Wait(0xc0003)
	sync/waitgroup.go:116 +0x48
go.etcd.io/etcd/server/v3/embed.(*Etcd).Close(0xc0004)
	go.etcd.io/etcd/server/v3/embed/etcd.go:400 +0x1

goroutine 10 [sync.Mutex.Lock]:
go.uber.org/zap/zapcore.(*lockedWriteSyncer).Write(0xc0005)
	go.uber.org/zap/zapcore/write_syncer.go:65 +0x1

goroutine 11 [select]:
go.etcd.io/etcd/server/v3/etcdserver.(*EtcdServer).run(0xc0006)
	go.etcd.io/etcd/server/v3/etcdserver/server.go:850 +0x1

goroutine 12 [sync.RWMutex.Lock] {grpc.method: "[a]"}:
go.etcd.io/etcd/server/v3/etcdserver.(*EtcdServer).applyAll(0xc0006)
	go.etcd.io/etcd/server/v3/etcdserver/server.go:970 +0x1

`
	registers = "rax    0x736563726574\nrbx    0x0\n"
)

func TestRead(t *testing.T) {
	dump, complete, err := Read(strings.NewReader(stacks + registers))
	if err != nil || !complete || len(dump) != 6 {
		t.Fatalf("got %d goroutines, complete: %t, error %v, want a complete dump of 6", len(dump), complete, err)
	}
	want := []Waiters{
		{Count: 1, Calls: "etcdserver.(*EtcdServer).applyAll (server.go:970)"},
		{Count: 2, Minutes: 3, Calls: "backend.(*batchTx).lock (batch_tx.go:94) < mvcc.(*store).Write"},
	}
	if got := dump.Waiters(); !slices.Equal(got, want) {
		t.Errorf("got waiters %+v, want %+v", got, want)
	}
	text := dump.String()
	if strings.Contains(text, "0x") || strings.Contains(text, "entry") || !strings.Contains(text, "kvstore_txn.go:150") {
		t.Errorf("got this text, want only the stacks, without arguments:\n%s", text)
	}
	if dump, complete, _ := Read(strings.NewReader(stacks + registers + stacks)); complete || len(dump) != 6 {
		t.Errorf("truncated second dump: got %d goroutines, complete: %t, want an incomplete dump of 6", len(dump), complete)
	}
}
