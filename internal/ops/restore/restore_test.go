package restore

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// interruptedAfterExchange returns the options that repeat a restore whose data is in place, but whose job has not been finished.
func interruptedAfterExchange(t *testing.T, s situation) Options {
	t.Helper()
	o := Options{
		Plan:     s.plan,
		Members:  s.members,
		Local:    node.Member{Name: s.self.Name, DataDir: t.TempDir()},
		Log:      io.Discard,
		Confirm:  func(context.Context, string) error { return nil },
		Announce: func(Plan, string) {},
	}
	dir, err := datadir.Open(o.layout())
	if err != nil {
		t.Fatal(err)
	}
	request := datadir.Request{Plan: s.plan.String(), Meta: s.job().Meta}
	err = dir.Stage(t.Context(), request, func(_ context.Context, target datadir.Layout) (err error) {
		for _, path := range []string{target.DB(), filepath.Join(target.DataDir, "member", "wal", "0.wal")} {
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600))
		}
		return err
	})
	if err := errors.Join(err, dir.Commit(t.Context()), dir.Close()); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestInterruptedRestoreIsNotResumedWithoutItsData(t *testing.T) {
	s := newSituation(t)
	o := interruptedAfterExchange(t, s)
	if completed, err := (&operation{Options: o}).isCompleted(t.Context()); completed || err != nil {
		t.Errorf("with the data: got completed %t, %v, want false and no error", completed, err)
	}
	if err := os.RemoveAll(filepath.Join(o.Local.DataDir, "member")); err != nil {
		t.Fatal(err)
	}
	o.Worker.Path = "/bin/false"
	if err := Run(t.Context(), o); !errors.Is(err, ErrMemberLost) {
		t.Errorf("without the data: got %v, want %v", err, ErrMemberLost)
	}
}

func TestRestoreWithoutAPlanStartsOverIfTheRestoredDataIsLost(t *testing.T) {
	s := newSituation(t)
	o := interruptedAfterExchange(t, s)
	o.Plan = Plan{}
	o.Worker.Path = "/bin/false"
	if err := os.RemoveAll(filepath.Join(o.Local.DataDir, "member")); err != nil {
		t.Fatal(err)
	}
	op := &operation{Options: o, w: o.Log}
	if err := op.open(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The canceled context ends a new restore before it contacts any member. It would not affect a resumed restore.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := op.close(op.restoreFrom(ctx, backup{source: s.source}))
	if !errors.Is(err, context.Canceled) || op.confirmed {
		t.Errorf("got %v and confirmed %t, want a new restore that is canceled before the confirmation", err, op.confirmed)
	}
}

func TestSettlingAnExchangedJobIsNotReportedAsAChange(t *testing.T) {
	o := interruptedAfterExchange(t, newSituation(t))
	dir, err := datadir.Open(o.layout())
	if err != nil {
		t.Fatal(err)
	}
	op := &operation{Options: o, w: o.Log, dir: dir}
	if err := errors.Join(op.settle(t.Context()), dir.Close()); err != nil {
		t.Fatal(err)
	}
	if completed := dir.Status().Completed(o.Plan.String()); !completed || op.exchanged {
		t.Errorf("got completed %t and exchanged %t, want true and false", completed, op.exchanged)
	}
}
