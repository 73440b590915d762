package drilltest

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/onsi/ginkgo/v2/types"
)

// This file ends a session under Ginkgo, in which a skip, a retry or a rerun can hide a spec's failure (internal/group.go).

// deferToGinkgo registers the functions that end the session. Ginkgo reports their errors at the line that has started the drill.
func (s *session) deferToGinkgo() {
	s.t.Helper()
	s.ginkgo.DeferCleanup(s.keepFailure)
	s.ginkgo.DeferCleanup(s.endWithSpec)
}

// endWithSpec calls end. The failure of a different cleanup function does not excuse the verification.
func (s *session) endWithSpec(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { s.cancel(context.Cause(ctx)) })()
	spec := specReport(ctx)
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
	if message := s.end(test); message != "" {
		return errors.New(message)
	}
	// Ginkgo shows only a node's first failure, which may be an assertion in the user's backup or restore function.
	hidesOurs := spec.State == types.SpecStateFailed && s.failure.Load() != nil && !strings.Contains(spec.Failure.Message, s.dir.reportLine())
	if hidesOurs && s.writesReport {
		s.write(s.dir.reportLine())
	}
	return nil
}

// keepFailure follows endWithSpec. If Ginkgo could lose the cluster's failure, it runs again after the suite, and fails then. No retry
// repeats such a node, and its failure makes --focus-failures rerun every spec.
func (s *session) keepFailure(ctx context.Context) error {
	s.takeOver() // after a timeout, endWithSpec may still be running
	defer s.busy.Unlock()
	spec := specReport(ctx)
	if spec.LeafNodeType.Is(types.NodeTypesForSuiteLevelNodes) {
		return s.suiteFailure
	}
	if risk := s.riskToFailure(spec); risk != "" {
		s.suiteFailure = errors.New(strings.TrimSpace("The suite fails too, because " + risk + ".\n" + s.endMessage))
		repeatAfterSuite(ctx)
	}
	return nil
}

// riskToFailure says how the suite could pass although the spec that ends the session has failed with it. It returns "" if it cannot.
func (s *session) riskToFailure(spec types.SpecReport) string {
	node := s.startingNode(spec)
	isRetried := spec.NumAttempts < spec.MaxFlakeAttempts && spec.MaxMustPassRepeatedly == 0
	// In an ordered container, a BeforeEach may have the decorator OncePerOrdered.
	restartsCluster := node == types.NodeTypeIt || node != types.NodeTypeInvalid && !spec.IsInOrderedContainer
	switch hasFailed := s.endMessage != ""; {
	case hasFailed && spec.State == types.SpecStateSkipped:
		return "Ginkgo ignores the failure of a skipped spec"
	case hasFailed && isRetried && !restartsCluster:
		return "a retry does not repeat this cluster's scenario"
	case node == types.NodeTypeInvalid && spec.Failed():
		return "the failed spec shares its cluster with earlier specs, which --focus-failures must rerun"
	}
	return ""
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

// specReport returns the report of the current spec. ctx is that of a node.
func specReport(ctx context.Context) types.SpecReport {
	return nodeContext(ctx).(interface{ SpecReport() types.SpecReport }).SpecReport()
}
