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

// watchIDStep is the spacing of the watch IDs on a stream. etcd's own IDs count up from 0, so widely spaced IDs reveal a member that
// ignores the requested ID and assigns its own.
const watchIDStep = 1000

// watchStream runs several watches on one gRPC stream. It uses the gRPC API directly, because the client library cannot choose watch IDs,
// reassembles fragments, and hides the responses to control requests.
type watchStream struct {
	recorder *Recorder
	digest   func([]byte) string
	client   *clientv3.Client
	stream   pb.Watch_WatchClient
	cancel   context.CancelFunc
	done     chan struct{} // closed when the receive loop has returned

	mu      sync.Mutex
	watches []*streamWatch
	err     error // why the stream failed
}

// streamWatch is the state of one watch on a watchStream.
type streamWatch struct {
	ledger.Watch
	request    *pb.WatchCreateRequest
	order      orderChecker
	created    bool
	cancelSent bool
	canceled   bool
	inFragment bool // the last response was a fragment, which the next response continues
}

// openStream opens a stream with the given watches and waits until the member has confirmed them. The caller fills in each watch's range,
// start revision and options. A watch without a start revision starts when it is created. If openStream succeeds, the caller must close the
// stream.
func (r *Recorder) openStream(ctx context.Context, client *clientv3.Client, watches []ledger.Watch) (*watchStream, error) {
	streamCtx, cancel := context.WithCancel(ctx)
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(streamCtx)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("open watch stream: %w", err)
	}
	s := &watchStream{
		recorder: r,
		digest:   ledger.Digester(r.digestKey),
		client:   client,
		stream:   stream,
		cancel:   cancel,
		done:     make(chan struct{}),
	}
	for i, w := range watches {
		w.ID = r.newWatchID()
		s.watches = append(s.watches, &streamWatch{
			Watch:   w,
			request: createRequest(w, int64(i+1)*watchIDStep),
			order:   orderChecker{start: w.From},
		})
	}
	go s.receive()
	if err := s.createWatches(ctx); err != nil {
		return nil, errors.Join(err, s.close(ctx))
	}
	return s, nil
}

func createRequest(w ledger.Watch, id int64) *pb.WatchCreateRequest {
	request := &pb.WatchCreateRequest{
		Key:            []byte(w.Key),
		RangeEnd:       []byte(w.End),
		StartRevision:  w.From,
		PrevKv:         w.PrevKV,
		Fragment:       w.Fragments,
		ProgressNotify: w.Progress,
		WatchId:        id,
	}
	if w.NoPuts {
		request.Filters = append(request.Filters, pb.WatchCreateRequest_NOPUT)
	}
	if w.NoDeletes {
		request.Filters = append(request.Filters, pb.WatchCreateRequest_NODELETE)
	}
	return request
}

// createWatches creates all watches and waits for the confirmations.
func (s *watchStream) createWatches(ctx context.Context) error {
	for _, w := range s.watches {
		if err := s.stream.Send(createMessage(w.request)); err != nil {
			return err
		}
	}
	return s.waitForAll(ctx, "the watches to be created", func(w *streamWatch) bool { return w.created })
}

// cancelWatches cancels all watches and waits for the confirmations.
func (s *watchStream) cancelWatches(ctx context.Context) error {
	for _, w := range s.watches {
		s.mu.Lock()
		w.cancelSent = true
		s.mu.Unlock()
		if err := s.stream.Send(cancelMessage(w.request.WatchId)); err != nil {
			return err
		}
	}
	return s.waitForAll(ctx, "the watches to be canceled", func(w *streamWatch) bool { return w.canceled })
}

// waitForAll waits up to readTimeout until confirmed returns true for every watch. It fails early if the stream fails.
func (s *watchStream) waitForAll(ctx context.Context, name string, confirmed func(*streamWatch) bool) error {
	return await.Until(ctx, await.Condition{Name: name, Interval: time.Millisecond, Timeout: readTimeout}, func(context.Context) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, w := range s.watches {
			if confirmed(w) {
				continue
			}
			if s.err != nil {
				return await.Permanent(s.err)
			}
			return errors.New("the member has not responded")
		}
		return nil
	})
}

// receive handles responses until the stream ends.
func (s *watchStream) receive() {
	defer close(s.done)
	for {
		resp, err := s.stream.Recv()
		s.mu.Lock()
		if err != nil {
			s.err = fmt.Errorf("receive from watch stream: %w", err)
			s.mu.Unlock()
			return
		}
		s.dispatch(resp)
		s.mu.Unlock()
	}
}

// dispatch passes a response to its watch. A progress notification without a watch ID applies to all active watches. The caller must hold
// s.mu.
func (s *watchStream) dispatch(resp *pb.WatchResponse) {
	storeMax(&s.recorder.latestRevision, resp.Header.GetRevision())
	isBroadcast := resp.WatchId == clientv3.InvalidWatchID && !resp.Created && !resp.Canceled
	for _, w := range s.watches {
		switch {
		case resp.WatchId == w.request.WatchId:
			w.handleResponse(resp, func(event *mvccpb.Event) { s.recorder.recordEvent(newWatchEvent(w.ID, event, s.digest)) })
			return
		case isBroadcast && w.created && !w.canceled:
			w.order.recordProgress(resp.Header.GetRevision())
		}
	}
	// The response is not addressed to a known watch. A violation that concerns the whole stream is recorded on its first watch.
	switch {
	case resp.WatchId != clientv3.InvalidWatchID || len(resp.Events) > 0:
		s.watches[0].recordViolation("the stream received a response for unknown watch ID %d (events: %d)", resp.WatchId, len(resp.Events))
	case resp.Created:
		s.err = fmt.Errorf("the member rejected a watch: %s", resp.CancelReason)
	}
}

// handleResponse checks a response against the watch protocol, and calls onEvent for each event at or after the start revision.
func (w *streamWatch) handleResponse(resp *pb.WatchResponse, onEvent func(*mvccpb.Event)) {
	switch {
	case w.canceled && len(resp.Events) == 0: // the response to a cancel request for a watch that a compaction already canceled
		return
	case w.canceled:
		w.recordViolation("the member sent a response after the watch was canceled (events: %d)", len(resp.Events))
		return
	case w.created && resp.Created:
		w.recordViolation("the member sent a duplicate creation response for the watch")
		return
	case !w.created && !resp.Created:
		w.recordViolation("the member sent a response before confirming that the watch was created")
		return
	case resp.Canceled && !resp.Created && !w.cancelSent && resp.CompactRevision == 0:
		w.recordViolation("the member canceled the watch without a compaction or a cancel request from the client")
	case resp.Fragment && !w.Fragments:
		w.recordViolation("the member sent a fragmented response, although the watch did not request fragments")
	case resp.CompactRevision != 0 && w.From >= resp.CompactRevision:
		w.recordViolation("the member canceled the watch because of a compaction at revision %d, although the watch starts at revision %d",
			resp.CompactRevision, w.From)
	}
	if resp.Created {
		w.created = true
		// A watch without a start revision must receive all events after the revision in the created response. etcd may also send
		// slightly earlier events, which is not a violation, so they are skipped below.
		if w.From == 0 {
			w.From = resp.Header.GetRevision() + 1
			w.order.start = w.From
		}
	}
	w.canceled = resp.Canceled
	isProgress := !resp.Created && !resp.Canceled && len(resp.Events) == 0
	if isProgress {
		w.order.recordProgress(resp.Header.GetRevision())
	}
	if !w.inFragment {
		w.order.startResponse()
	}
	w.inFragment = resp.Fragment
	for _, event := range resp.Events {
		if w.request.StartRevision == 0 && event.Kv.ModRevision < w.From {
			continue
		}
		if w.order.checkEvent(event.Kv.ModRevision) {
			onEvent(event)
		}
	}
}

// recordViolation records a violation of the watch protocol. Only the first one is kept.
func (w *streamWatch) recordViolation(format string, args ...any) {
	if w.ProtocolError == "" {
		w.ProtocolError = fmt.Sprintf(format, args...)
	}
}

// waitForRevision requests progress notifications until all watches have reached revision. If the member has applied the revision but does
// not deliver it within stallTimeout, a stall is recorded for each watch that is behind, and the result is true.
func (s *watchStream) waitForRevision(ctx context.Context, revision int64) (isStalled bool) {
	stall, _ := waitForEvents(ctx, s.client, s.watches[0].Member, revision, func() (int64, error) {
		reached, err := s.position()
		if reached >= revision || err != nil {
			return reached, err
		}
		return reached, s.stream.Send(progressMessage())
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.watches {
		if w.order.reachedRevision() < revision {
			w.Stall = stall
		}
	}
	return stall.Revision != 0
}

// leaveUnread blocks the receive loop for the given time, or until ctx is done.
func (s *watchStream) leaveUnread(ctx context.Context, duration time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	await.Sleep(ctx, duration)
}

// position returns the revision that all watches have reached. It also returns a permanent error if a watch or the stream has ended.
func (s *watchStream) position() (reached int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	reached = math.MaxInt64
	for _, w := range s.watches {
		reached = min(reached, w.order.reachedRevision())
		if w.canceled {
			err = await.Permanent(errWatchCanceled)
		}
	}
	if s.err != nil {
		err = await.Permanent(s.err)
	}
	return reached, err
}

// close cancels the watches, closes the stream, and records a summary of each watch that was created.
func (s *watchStream) close(ctx context.Context) error {
	err := s.cancelWatches(ctx)
	s.cancel()
	<-s.done
	for _, w := range s.watches {
		if w.created {
			w.Last = max(w.order.last, w.order.progress)
			if w.Last > w.order.last {
				w.ProgressFrom = w.order.last + 1
			}
			w.OutOfOrder = w.order.violation
			s.recorder.recordWatch(w.Watch)
		}
	}
	return err
}
