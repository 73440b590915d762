//go:build integration

package drilltest_test

import (
	"context"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestALongWaitDoesNotFillTheLog(t *testing.T) {
	const waiting = "waiting for another run"
	g := NewWithT(t)
	spec := smallSpec(t)
	spec.Etcd = "3.6.16"
	cache := t.TempDir()
	t.Setenv("ETCD_DRILL_CACHE_DIR", cache)
	lock := filepath.Join(cache, "etcd-3.6.16-"+runtime.GOOS+"-"+runtime.GOARCH+".lock")
	unlock := value(release.Lock(t.Context(), lock, func(string) {}))
	defer func() { g.Expect(unlock()).To(Succeed()) }()
	output := gbytes.NewBuffer()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		if <-output.Detect(waiting) {
			time.AfterFunc(3*time.Second, cancel) // the status changes every second
		}
	}()
	defer output.CancelDetects()
	recorder := &fatalRecorder{TB: outputRecorder{TB: t, output: output}}

	requireFailure(t, "canceled", func() { drilltest.Start(drilltest.WithContext(ctx, recorder), spec) })

	g.Expect(strings.Count(string(output.Contents()), waiting)).To(Equal(1))
}
