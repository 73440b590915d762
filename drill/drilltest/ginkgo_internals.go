package drilltest

import (
	"context"
	"fmt"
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

// hasSpecFailedSince reports whether an attempt of a finished spec has failed since the given time.
func hasSpecFailedSince(ctx context.Context, since time.Time) bool {
	suite := suiteOf(ctx).Interface().(interface{ GetPreviewReport() types.Report })
	return slices.ContainsFunc(suite.GetPreviewReport().SpecReports, func(spec types.SpecReport) bool {
		return spec.EndTime.After(since) && (spec.Failed() || len(spec.AdditionalFailures) > 0)
	})
}

// repeatAfterSuite makes the running cleanup function run again after the suite. If a version of Ginkgo prevents that, it crashes the test
// binary rather than let the suite pass.
func repeatAfterSuite(ctx context.Context) {
	defer func() {
		if cause := recover(); cause != nil {
			go panic(fmt.Sprint("a cluster has failed, and this Ginkgo cannot be made to fail the suite: ", cause)) // Ginkgo cannot recover it
			select {}
		}
	}()
	suite := suiteOf(ctx)
	lock := field(suite, "selectiveLock").Interface().(sync.Locker)
	lock.Lock()
	defer lock.Unlock()
	nodes := field(suite, "cleanupNodes")
	nodes.Set(reflect.Append(nodes, field(suite, "currentNode")))
	nodes.Index(nodes.Len() - 1).FieldByName("NodeType").Set(reflect.ValueOf(types.NodeTypeCleanupAfterSuite))
}
