package drilltest

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/onsi/ginkgo/v2/types"
)

// This file does through reflection what Ginkgo offers only to a package that imports it, or not at all. Each ctx is that of a node.

// field returns a struct's field, even if it is not exported.
func field(parent reflect.Value, name string) reflect.Value {
	unexported := reflect.Indirect(parent).FieldByName(name)
	return reflect.NewAt(unexported.Type(), unexported.Addr().UnsafePointer()).Elem()
}

func suiteOf(ctx context.Context) reflect.Value {
	return field(reflect.ValueOf(nodeContext(ctx)), "suite")
}

// abortSuite makes the same call as ginkgo.AbortSuite. If a version of Ginkgo prevents that, it crashes the test binary rather than let the
// suite pass.
func abortSuite(ctx context.Context, reason string) {
	defer func() {
		if recover() != nil {
			go panic(reason) // Ginkgo would recover a panic of this goroutine
			select {}
		}
	}()
	suite := suiteOf(ctx)
	location := field(suite, "currentNode").FieldByName("CodeLocation")
	field(suite, "failer").MethodByName("AbortSuite").Call([]reflect.Value{reflect.ValueOf(reason), location})
}

// hasSpecFailedSince reports whether an attempt of a finished spec has failed since the given time.
func hasSpecFailedSince(ctx context.Context, since time.Time) bool {
	suite := suiteOf(ctx).Interface().(interface{ GetPreviewReport() types.Report })
	return slices.ContainsFunc(suite.GetPreviewReport().SpecReports, func(spec types.SpecReport) bool {
		return spec.EndTime.After(since) && (spec.Failed() || len(spec.AdditionalFailures) > 0)
	})
}

// postponeLastCleanup makes the cleanup function that was registered last run after the suite.
func postponeLastCleanup(ctx context.Context) {
	suite := suiteOf(ctx)
	lock := field(suite, "selectiveLock").Interface().(sync.Locker)
	lock.Lock()
	defer lock.Unlock()
	nodes := field(suite, "cleanupNodes")
	nodes.Index(nodes.Len() - 1).FieldByName("NodeType").Set(reflect.ValueOf(types.NodeTypeCleanupAfterSuite))
}
