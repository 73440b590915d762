package load

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// watchStream has several watches on one stream, with all options of the API. The client library cannot choose the IDs of watches, joins
// fragments and hides the answers to requests, so this uses the API itself.
type watchStream struct {
	told   *Recorder
	digest func([]byte) string
	client *clientv3.Client
	stream pb.Watch_WatchClient
	end    context.CancelFunc
	ended  chan struct{} // closed when nothing more comes

	mu      sync.Mutex
	watches []*streamWatch
	failure error // why the stream has ended
}

// streamWatch is one watch of a stream.
type streamWatch struct {
	ledger.Watch
	request            *pb.WatchCreateRequest
	order              order
	created, cancelled bool
	split              bool // the last response was a fragment, so that the next one belongs to it
}

// openStream makes a stream with these watches and returns when the member has confirmed them. Each has Key, End, From and its options.
// Without From, a watch begins when it is created. Unless there is an error, finish ends the stream.
func (r *Recorder) openStream(ctx context.Context, client *clientv3.Client, watches []ledger.Watch) (*watchStream, error) {
	running, end := context.WithCancel(ctx)
	s := &watchStream{told: r, digest: ledger.Digester(r.digestKey), client: client, end: end, ended: make(chan struct{})}
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(running)
	if err != nil {
		end()
		return nil, fmt.Errorf("open a stream of watches: %w", err)
	}
	s.stream = stream
	for i, w := range watches {
		r.mu.Lock()
		r.count++
		w.ID = r.count
		r.mu.Unlock()
		s.watches = append(s.watches, &streamWatch{Watch: w, order: order{from: w.From}, request: createRequest(w, int64(i+1)*idStep)})
	}
	go s.receive()
	for _, w := range s.watches {
		if err == nil {
			err = s.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: w.request}})
		}
	}
	if err == nil {
		err = s.await(ctx, "watches to be created", func(w *streamWatch) bool { return w.created })
	}
	if err != nil {
		return nil, errors.Join(err, s.finish(ctx))
	}
	return s, nil
}

// idStep lies between the IDs of two watches. etcd counts from 0 if it chooses them.
const idStep = 1000

func createRequest(w ledger.Watch, id int64) *pb.WatchCreateRequest {
	request := &pb.WatchCreateRequest{
		Key: []byte(w.Key), RangeEnd: []byte(w.End), StartRevision: w.From, PrevKv: w.Before, Fragment: w.Fragments,
		ProgressNotify: w.Progress, WatchId: id,
	}
	if w.NoPuts {
		request.Filters = append(request.Filters, pb.WatchCreateRequest_NOPUT)
	}
	if w.NoDeletes {
		request.Filters = append(request.Filters, pb.WatchCreateRequest_NODELETE)
	}
	return request
}

// await returns when all watches are so. It fails when the stream has ended or the member does not answer for readTimeout.
func (s *watchStream) await(ctx context.Context, name string, so func(*streamWatch) bool) error {
	return await.Until(ctx, await.Condition{Name: name, Interval: time.Millisecond, Timeout: readTimeout}, func(context.Context) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, w := range s.watches {
			if !so(w) && s.failure != nil {
				return await.Permanent(s.failure)
			}
			if !so(w) {
				return errors.New("the member has not answered")
			}
		}
		return nil
	})
}

// receive takes all responses until the stream ends.
func (s *watchStream) receive() {
	defer close(s.ended)
	for {
		resp, err := s.stream.Recv()
		s.mu.Lock()
		if err != nil {
			s.failure = fmt.Errorf("the stream has ended: %w", err)
			s.mu.Unlock()
			return
		}
		s.take(resp)
		s.mu.Unlock()
	}
}

// take finds the watch of a response. A progress notification can be for all watches of the stream.
func (s *watchStream) take(resp *pb.WatchResponse) {
	raise(&s.told.newest, resp.Header.GetRevision())
	for _, w := range s.watches {
		switch {
		case resp.WatchId == w.request.WatchId:
			w.take(resp, s.hear)
			return
		case resp.WatchId == clientv3.InvalidWatchID && !resp.Created && !resp.Canceled && w.created && !w.cancelled:
			w.order.cover(resp.Header.GetRevision())
		}
	}
	switch {
	case resp.WatchId != clientv3.InvalidWatchID || len(resp.Events) > 0:
		s.watches[0].wrong("%d changes came for a watch with the ID %d, which nobody has asked for", len(resp.Events), resp.WatchId)
	case resp.Created:
		s.failure = fmt.Errorf("a watch was refused: %s", resp.CancelReason)
	}
}

func (s *watchStream) hear(w *streamWatch, event *mvccpb.Event) {
	s.told.hear(toldOf(w.ID, event, s.digest))
}

func (w *streamWatch) take(resp *pb.WatchResponse, hear func(*streamWatch, *mvccpb.Event)) {
	switch {
	case w.cancelled && len(resp.Events) == 0: // the answer to a request to cancel it, after a compaction has done so
		return
	case w.cancelled:
		w.wrong("%d changes came after it was cancelled", len(resp.Events))
		return
	case resp.Created == w.created:
		w.wrong("it was created twice, or told of changes before it was created")
		return
	case resp.Fragment && !w.Fragments:
		w.wrong("a response came in fragments, which nobody has asked for")
	case resp.CompactRevision != 0 && w.From >= resp.CompactRevision:
		w.wrong("it begins at revision %d and was cancelled because revision %d is compacted", w.From, resp.CompactRevision)
	}
	if resp.Created {
		w.created = true
		if w.From == 0 { // the watch may begin a little earlier
			w.From = resp.Header.GetRevision() + 1
			w.order.from = w.From
		}
	}
	w.cancelled = resp.Canceled
	if !resp.Created && !resp.Canceled && len(resp.Events) == 0 {
		w.order.cover(resp.Header.GetRevision())
	}
	if !w.split {
		w.order.next()
	}
	w.split = resp.Fragment
	for _, event := range resp.Events {
		if w.request.StartRevision == 0 && event.Kv.ModRevision < w.From {
			continue
		}
		if w.order.take(event.Kv.ModRevision) {
			hear(w, event)
		}
	}
}

// wrong keeps the first promise that the watch broke.
func (w *streamWatch) wrong(format string, args ...any) {
	if w.Wrong == "" {
		w.Wrong = fmt.Sprintf(format, args...)
	}
}

// awaitTold returns when all watches have been told of everything up to this revision, as a progress notification says. A member that has
// the revision, and does not say so, is silent, as in Watcher.Await.
func (s *watchStream) awaitTold(ctx context.Context, revision int64) {
	silence, _ := awaitTold(ctx, s.client, s.watches[0].Member, revision, func() (int64, error) {
		at, err := s.position()
		if at >= revision || err != nil {
			return at, err
		}
		return at, s.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.watches {
		if w.order.reached() < revision {
			w.Silence = silence
		}
	}
}

// position returns the revision up to which all watches have been told of everything, and an error if one of them has ended.
func (s *watchStream) position() (at int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at = math.MaxInt64
	for _, w := range s.watches {
		at = min(at, w.order.reached())
		if w.cancelled {
			err = await.Permanent(errors.New("the watch was cancelled"))
		}
	}
	if s.failure != nil {
		err = await.Permanent(s.failure)
	}
	return at, err
}

// finish cancels the watches, ends the stream, and keeps what was told.
func (s *watchStream) finish(ctx context.Context) error {
	var err error
	for _, w := range s.watches {
		if err == nil {
			err = s.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{
				CancelRequest: &pb.WatchCancelRequest{WatchId: w.request.WatchId},
			}})
		}
	}
	if err == nil {
		err = s.await(ctx, "watches to be cancelled", func(w *streamWatch) bool { return w.cancelled })
	}
	s.end()
	<-s.ended
	s.told.mu.Lock()
	defer s.told.mu.Unlock()
	for _, w := range s.watches {
		if w.created {
			w.Last, w.Disorder = max(w.order.last, w.order.covered), w.order.broken
			s.told.watches = append(s.told.watches, w.Watch)
		}
	}
	return err
}
