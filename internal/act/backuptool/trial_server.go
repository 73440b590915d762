package backuptool

import (
	"context"
	"crypto/sha256"
	"net"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// streamEnd is how a snapshotServer ends its streams.
type streamEnd int

const (
	endWithHash streamEnd = iota
	endWithoutHash
	cutMidway
	stallMidway // and continue after stallDuration
)

// stallDuration is much longer than the --command-timeout of a trial.
const stallDuration = 20 * time.Second

// snapshotServer streams a snapshot as a member does. A real member sends a small database too quickly to be interrupted at a known point.
type snapshotServer struct {
	pb.UnimplementedMaintenanceServer
	snapshot []byte
	end      streamEnd
}

// Snapshot implements pb.MaintenanceServer.
func (s *snapshotServer) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	const chunkSize = 4096
	database := s.snapshot[:len(s.snapshot)-sha256.Size]
	remaining := len(database)
	chunks := slices.Collect(slices.Chunk(database, chunkSize))
	for i, chunk := range chunks {
		switch isMidway := i == len(chunks)/2; {
		case isMidway && s.end == cutMidway:
			return status.Error(codes.Unavailable, "error reading from server: EOF") // what a client gets if the member dies
		case isMidway && s.end == stallMidway:
			await.Sleep(stream.Context(), stallDuration)
		}
		remaining -= len(chunk)
		if err := stream.Send(&pb.SnapshotResponse{RemainingBytes: uint64(remaining), Blob: chunk}); err != nil {
			return err
		}
	}
	if s.end == endWithoutHash {
		return nil
	}
	return stream.Send(&pb.SnapshotResponse{Blob: s.snapshot[len(database):]})
}

// withServer makes etcdctl connect to a snapshotServer on loopback while use runs. The server has no authentication, which is safe because
// the snapshot has only the data of a test. A tool in a container cannot reach it.
func (t *trial) withServer(ctx context.Context, end streamEnd, use func(url string)) {
	if _, isLocal := t.Member.Local(); !isLocal {
		t.must(harness.Unsupported("the trial needs local processes"))
		return
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if t.must(err); err != nil {
		return
	}
	snapshot, err := bounded.ReadFile(t.source.Path, bounded.Binary)
	t.must(err)
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, &snapshotServer{snapshot: snapshot, end: end})
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	defer server.Stop()
	url := "http://" + listener.Addr().String()
	t.useEndpoints(url)
	use(url)
}

func (t *trial) useEndpoints(urls string) {
	t.env = append(patientEnv(trialTimeout), "ETCDCTL_ENDPOINTS="+urls)
}
