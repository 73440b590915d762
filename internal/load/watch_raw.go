package load

import (
	"context"
	"errors"
	"fmt"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// rawStream is a watch stream for a client that misbehaves. Unlike a watchStream, it sends requests without waiting for responses, and it
// receives nothing until startReading is called.
type rawStream struct {
	stream pb.Watch_WatchClient

	mu        sync.Mutex
	responses []*pb.WatchResponse // received, but not yet taken
	err       error               // why the stream ended
}

// errWatchCanceled indicates that the member canceled a watch, for example because of a compaction.
var errWatchCanceled = errors.New("the watch was canceled")

// openRawStream opens a stream and sends the requests. Cancel ctx to close the stream.
func openRawStream(ctx context.Context, conn *grpc.ClientConn, requests ...*pb.WatchRequest) (*rawStream, error) {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return nil, fmt.Errorf("open watch stream: %w", err)
	}
	for _, request := range requests {
		if err := stream.Send(request); err != nil {
			return nil, fmt.Errorf("send watch request: %w", err)
		}
	}
	return &rawStream{stream: stream}, nil
}

// startReading receives responses in the background until the stream ends.
func (s *rawStream) startReading() {
	go func() {
		for {
			resp, err := s.stream.Recv()
			s.mu.Lock()
			if err != nil {
				s.err = await.Permanent(err)
				s.mu.Unlock()
				return
			}
			s.responses = append(s.responses, resp)
			s.mu.Unlock()
		}
	}()
}

// take returns the responses since the last call. It also returns a permanent error if the stream has ended.
func (s *rawStream) take() ([]*pb.WatchResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	responses := s.responses
	s.responses = nil
	return responses, s.err
}

// end makes every later call of take return the reason, and returns it.
func (s *rawStream) end(reason error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = await.Permanent(reason)
	return reason
}

func createMessage(create *pb.WatchCreateRequest) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
}

func cancelMessage(id int64) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}}}
}

func progressMessage() *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
}
