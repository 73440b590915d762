package drilltest

import (
	"context"
	"fmt"
	"hash/fnv"
	"reflect"
	"testing"
)

// ginkgoT is the part of Ginkgo's FullGinkgoTInterface that testing.TB lacks. This package imports only Ginkgo's types. Ginkgo itself
// would add its flags to every test binary, and conflict with Ginkgo v1's flags.
type ginkgoT interface {
	AddReportEntryVisibilityNever(name string, args ...any)
	DeferCleanup(args ...any)
	RandomSeed() int64
}

// ginkgoOf returns the field GinkgoT of the result of GinkgoTB, or of a struct that embeds it. For any other t, it returns nil.
func ginkgoOf(t testing.TB) ginkgoT {
	value := reflect.Indirect(reflect.ValueOf(t))
	if value.Kind() != reflect.Struct {
		return nil
	}
	field := value.FieldByName("GinkgoT")
	if !field.IsValid() || !field.CanInterface() {
		return nil
	}
	ginkgo, _ := field.Interface().(ginkgoT)
	return ginkgo
}

// specSeed derives a spec's seed from the suite's, so that --seed repeats it in any order and in any parallel process.
func specSeed(suiteSeed int64, specName string) uint64 {
	hash := fnv.New64a()
	hash.Write(fmt.Appendf(nil, "%d %s", suiteSeed, specName))
	return hash.Sum64()
}

// nodeContext returns the SpecContext from which ctx is derived, or ctx if there is none. Gomega finds it by the same key.
func nodeContext(ctx context.Context) context.Context {
	if node, ok := ctx.Value("GINKGO_SPEC_CONTEXT").(context.Context); ok {
		return node
	}
	return ctx
}

// hasNodeFinished reports whether the Ginkgo node to which a context belongs has returned, rather than been interrupted. Only the text of
// the cause tells the two apart (internal/suite.go, runNode).
func hasNodeFinished(ctx context.Context) bool {
	cause := context.Cause(nodeContext(ctx))
	return cause != nil && cause.Error() == "spec has finished"
}
