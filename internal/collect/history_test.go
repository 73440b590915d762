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

// hastyStream is a watch on a member of etcd before 3.4.25 or 3.5.8: it tells of progress ahead of the events.
type hastyStream struct {
	grpc.ClientStream
	header *pb.ResponseHeader // of the response that the watch is created
	told   bool
}

// RecvMsg implements grpc.ClientStream.
func (s *hastyStream) RecvMsg(message any) error {
	resp := message.(*pb.WatchResponse)
	if s.header != nil && !s.told {
		s.told, resp.Header, resp.WatchId = true, s.header, -1 // of all watches
		return nil
	}
	err := s.ClientStream.RecvMsg(message)
	if s.header == nil {
		s.header = resp.Header
	}
	return err
}

func TestProgressAheadOfEventsEndsNoWatch(t *testing.T) {
	ctx, m := t.Context(), loadtest.StartMember(t)
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{m.URL()},
		DialOptions: []grpc.DialOption{grpc.WithChainStreamInterceptor(func(
			ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption,
		) (grpc.ClientStream, error) {
			stream, err := open(ctx, desc, conn, method, opts...)
			if err == nil && method == pb.Watch_Watch_FullMethodName {
				stream = &hastyStream{ClientStream: stream}
			}
			return stream, err
		})},
	})
	check(t, err)
	defer client.Close()  //nolint:errcheck // nobody uses it any more
	for i := range 1500 { // more than etcd sends at once
		_, err := client.Put(ctx, "k", fmt.Sprint(i))
		check(t, err)
	}
	if v, err := readBack(ctx, client, 1501, 0); err != nil || v.Records != 1500 {
		t.Errorf("%d records, %v", v.Records, err)
	}
	_, err = client.Compact(ctx, 1000)
	check(t, err)
	if gap, err := ReadGap(ctx, client, GapSpec{Watch: 900}); err != nil || gap.WatchCompacted != 1000 {
		t.Errorf("%+v, %v", gap, err)
	}
}
