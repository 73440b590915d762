package drilltest

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/onsi/ginkgo/v2/types"
)

// This file ends a session under Ginkgo, which can discard the failure of a cleanup function, or not call it (internal/group.go).

// deferToGinkgo registers the functions that end the session. Ginkgo reports their errors at the line that has started the drill.
func (s *session) deferToGinkgo() {
	s.t.Helper()
	s.ginkgo.DeferCleanup(s.keepFailure)
	s.ginkgo.DeferCleanup(s.endWithSpec)
	if spec, ok := specReport(s.caller); ok && s.startingNode(spec) == types.NodeTypeBeforeAll {
		s.ginkgo.DeferCleanup(s.endWithSuite)
		postponeLastCleanup(s.caller)
	}
}

// endWithSpec calls end. The failure of a different cleanup function does not excuse the verification.
func (s *session) endWithSpec(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { s.cancel(context.Cause(ctx)) })()
	spec, _ := specReport(ctx)
	if s.startingNode(spec) == types.NodeTypeInvalid && hasSpecFailedSince(ctx, s.progress.startedAt) {
		s.keepsDir.Store(true)
	}
	inCleanup := spec.Failure.FailureNodeType.Is(types.NodeTypeCleanupAfterEach | types.NodeTypeCleanupAfterAll)
	test := ending{hasFailed: spec.Failed() && !inCleanup}
	if failure := spec.Failure; test.hasFailed {
		test.message = strings.Join([]string{failure.Message, failure.ForwardedPanic, failure.Location.String()}, "\n")
	}
	if len(spec.AdditionalFailures) > 0 {
		s.keepsDir.Store(true)
	}
	if message := s.end(test); message != "" && spec.State != types.SpecStateSkipped {
		return errors.New(message)
	}
	return nil
}

// keepFailure follows endWithSpec, and aborts the suite if Ginkgo would discard its failure. A skipped spec stays skipped whatever fails in
// its cleanup, and a retry does not repeat a BeforeAll or its cleanup.
func (s *session) keepFailure(ctx context.Context) {
	s.takeOver() // after a timeout, endWithSpec may still be running
	message := s.endMessage
	s.busy.Unlock()
	spec, _ := specReport(ctx)
	node := s.startingNode(spec)
	isRetried := spec.NumAttempts < spec.MaxFlakeAttempts && spec.MaxMustPassRepeatedly == 0
	// In an ordered container, a BeforeEach may have the decorator OncePerOrdered.
	restartsCluster := node == types.NodeTypeIt || node != types.NodeTypeInvalid && !spec.IsInOrderedContainer
	switch {
	case message == "":
	case spec.State == types.SpecStateSkipped:
		abortSuite(ctx, message+"\nThe suite is aborted, because Ginkgo ignores the failure of a skipped spec.")
	case isRetried && !restartsCluster:
		abortSuite(ctx, message+"\nThe suite is aborted, because a retry would not repeat this cluster's scenario.")
	}
}

// endWithSuite ends a session whose cleanup Ginkgo has omitted. That happens if a nested BeforeAll skips a container's last specs.
func (s *session) endWithSuite(ctx context.Context) error {
	if s.isReleased.Load() {
		return nil
	}
	defer s.release()
	return s.endWithSpec(ctx)
}

// startingNode returns the type of the node that has started the drill, or NodeTypeInvalid if it does not belong to the spec.
func (s *session) startingNode(spec types.SpecReport) types.NodeType {
	for _, event := range slices.Backward(spec.SpecEvents.WithType(types.SpecEventNodeStart)) {
		if !event.TimelineLocation.Time.After(s.progress.startedAt) {
			return event.NodeType
		}
	}
	return types.NodeTypeInvalid
}

// specReport returns the report of the current spec, if ctx is derived from a node's context.
func specReport(ctx context.Context) (types.SpecReport, bool) {
	node, ok := nodeContext(ctx).(interface{ SpecReport() types.SpecReport })
	if !ok {
		return types.SpecReport{}, false
	}
	return node.SpecReport(), true
}
