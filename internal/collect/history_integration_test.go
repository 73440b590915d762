//go:build integration

package collect

import (
	"context"
	"fmt"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// earlyProgressStream simulates etcd before 3.4.25 and 3.5.8, which can send a progress notification ahead of pending events.
type earlyProgressStream struct {
	grpc.ClientStream
	header   *pb.ResponseHeader // header of the response that confirmed the watch
	notified bool
}

// RecvMsg implements grpc.ClientStream.
func (s *earlyProgressStream) RecvMsg(message any) error {
	resp := message.(*pb.WatchResponse)
	if s.header != nil && !s.notified {
		s.notified = true
		resp.Header = s.header
		resp.WatchId = clientv3.InvalidWatchID // addresses all watches
		return nil
	}
	err := s.ClientStream.RecvMsg(message)
	if s.header == nil {
		s.header = resp.Header
	}
	return err
}

func TestEarlyProgressNotificationIsIgnored(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{m.URL()},
		DialOptions: []grpc.DialOption{grpc.WithChainStreamInterceptor(func(
			ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption,
		) (grpc.ClientStream, error) {
			stream, err := open(ctx, desc, conn, method, opts...)
			if err == nil && method == pb.Watch_Watch_FullMethodName {
				stream = &earlyProgressStream{ClientStream: stream}
			}
			return stream, err
		})},
	})
	check(t, err)
	defer client.Close() //nolint:errcheck // the test is over by then
	const (
		writes       = 1500       // more than etcd sends in one response
		lastRevision = writes + 1 // an empty cluster is at revision 1
	)
	for i := range writes {
		_, err := client.Put(ctx, "k", fmt.Sprint(i))
		check(t, err)
	}
	if v, err := readBack(ctx, client, lastRevision, 0); err != nil || v.Records != writes {
		t.Errorf("got %d records and error %v, want %d records", v.Records, err, writes)
	}
	_, err = client.Compact(ctx, 1000)
	check(t, err)
	if gap, err := ReadGap(ctx, client, GapSpec{Watch: 900}); err != nil || gap.WatchCompacted != 1000 {
		t.Errorf("got %+v, %v, want a watch canceled at compaction revision 1000", gap, err)
	}
}
