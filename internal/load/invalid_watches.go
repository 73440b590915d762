package load

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

var (
	// errWatchRejected indicates that a member refused to create a watch. The reason is free text, so it is not compared.
	errWatchRejected = errors.New("the watch cannot be created")
	// errOtherWatchAffected indicates that a request had an effect on a different watch of its stream.
	errOtherWatchAffected = errors.New("another watch on the stream was affected")
)

// The IDs of the watches that sendOnWatchStream creates before and after the request.
const (
	firstWatchID  = 0 // assigned by etcd; it is also the value of an unset ID, so a response without an ID is attributed to this watch
	secondWatchID = 7
	lastWatchID   = 8
)

// invalidWatches returns the watch requests that etcd must reject or ignore (etcdserver/api/v3rpc/watch.go, recvLoop).
func invalidWatches() []testRequest {
	key := []byte(absentKey)
	return []testRequest{
		{"a watch from a negative revision", errWatchRejected, createWatch(&pb.WatchCreateRequest{Key: key, StartRevision: -1})},
		{"a watch of an inverted range", errWatchRejected, createWatch(&pb.WatchCreateRequest{Key: key, RangeEnd: []byte(lowRangeEnd)})},
		{"a watch of an empty range", errWatchRejected, createWatch(&pb.WatchCreateRequest{Key: key, RangeEnd: key})},
		{"a watch with an ID that is already in use", errWatchRejected, createWatch(&pb.WatchCreateRequest{Key: key, WatchId: secondWatchID})},
		{"a request to cancel an unknown watch", nil, sendOnWatchStream(cancelMessage(lastWatchID + 1))},
		{"an empty watch request", nil, sendOnWatchStream(&pb.WatchRequest{})},
	}
}

// forbiddenWatch is like createWatch, but reports a rejection as a missing permission.
func forbiddenWatch(create *pb.WatchCreateRequest) sendFunc {
	return func(ctx context.Context, conn *grpc.ClientConn) error {
		err := createWatch(create)(ctx, conn)
		if errors.Is(err, errWatchRejected) {
			return rpctypes.ErrGRPCPermissionDenied
		}
		return err
	}
}

func createWatch(create *pb.WatchCreateRequest) sendFunc {
	return sendOnWatchStream(createMessage(create))
}

// sendOnWatchStream sends the request on a stream with two other watches, and checks that those can still be canceled afterward. etcd
// responds to the requests of a stream in order, so the creation of a last watch marks the end of the responses, and no timeout is needed
// to notice that one is missing.
func sendOnWatchStream(request *pb.WatchRequest) sendFunc {
	watch := func(id int64) *pb.WatchRequest {
		return createMessage(&pb.WatchCreateRequest{Key: []byte(absentKey), WatchId: id})
	}
	return func(ctx context.Context, conn *grpc.ClientConn) error {
		stream, err := openRawStream(ctx, conn,
			watch(firstWatchID), watch(secondWatchID), request, cancelMessage(firstWatchID), cancelMessage(secondWatchID), watch(lastWatchID))
		if err != nil {
			return err
		}
		var responses []*pb.WatchResponse
		for {
			resp, err := stream.stream.Recv()
			switch {
			case err != nil:
				return err
			case resp.Canceled && len(responses) < 2:
				// The first two responses belong to the other watches, which are rejected if the user's permissions have just changed.
				return fmt.Errorf("create background watches: %s", resp.CancelReason)
			case resp.Created && resp.WatchId == lastWatchID:
				return checkControlResponses(responses)
			}
			responses = append(responses, resp)
		}
	}
}

// checkControlResponses checks the responses that sendOnWatchStream received before the last one. It returns errOtherWatchAffected unless
// each of the two other watches was canceled exactly once. Otherwise, it returns errWatchRejected if the member refused to create a watch.
func checkControlResponses(responses []*pb.WatchResponse) error {
	var result error
	cancellations := map[int64]int{}
	for _, resp := range responses {
		switch {
		case resp.Created && resp.Canceled && resp.WatchId == clientv3.InvalidWatchID:
			result = errWatchRejected
		case resp.Canceled:
			cancellations[resp.WatchId]++
		}
	}
	for _, id := range []int64{firstWatchID, secondWatchID} {
		if n := cancellations[id]; n != 1 {
			return fmt.Errorf("%w (watch %d was reported as canceled %d times instead of once)", errOtherWatchAffected, id, n)
		}
	}
	return result
}
