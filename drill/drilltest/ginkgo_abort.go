package drilltest

import (
	"context"
	"reflect"
)

// abortSuite fails a Ginkgo suite from the cleanup of a skipped spec. ctx is the cleanup node's context.
//
// A skipped spec stays skipped whatever fails in its cleanup, unless the suite is aborted (internal/group.go, attemptSpec). GinkgoTB has no
// method for that, and this package cannot import Ginkgo, so abortSuite makes the same call as ginkgo.AbortSuite through reflection. If a
// version of Ginkgo prevents that, it crashes the test binary rather than let the suite pass.
func abortSuite(ctx context.Context, reason error) {
	defer func() {
		if recover() != nil {
			go panic(reason) // Ginkgo would recover a panic of this goroutine
			select {}
		}
	}()
	field := func(parent reflect.Value, name string) reflect.Value {
		unexported := reflect.Indirect(parent).FieldByName(name)
		return reflect.NewAt(unexported.Type(), unexported.Addr().UnsafePointer()).Elem()
	}
	suite := field(reflect.ValueOf(nodeContext(ctx)), "suite")
	location := field(suite, "currentNode").FieldByName("CodeLocation")
	field(suite, "failer").MethodByName("AbortSuite").Call([]reflect.Value{reflect.ValueOf(reason.Error()), location})
}
