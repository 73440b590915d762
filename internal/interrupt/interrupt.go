// Package interrupt breaks a recovery off at the operations with which it changes files, and starts etcd on what is left. Etcd may refuse
// to start, or have all data. Everything else is a trap, because nobody notices it.
package interrupt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Recovery is a program that makes the data directories of members in a folder.
type Recovery struct {
	// Before makes what is in the folder when the recovery begins; nil for nothing.
	Before func(ctx context.Context, folder string) error
	// Run runs the program. Its changes of the folder end with it, or kill it.
	Run func(ctx context.Context, folder string) error
	// Members are started when it has ended.
	Members []Member
}

// Member is how a service would start a member.
type Member struct {
	Name      string
	ClientURL string
	Data      string   // the data directory, in the folder
	Flags     []string // without --data-dir
	// Finished is set for a member that was restored before the recovery begins.
	Finished bool
	// Lost is set for a member that had others, which are lost. Until the recovery has removed them, it has no leader.
	Lost bool
}

// lastOf names the operation after which the recovery was killed; empty if it was not begun. Its paths are those in the data directory, if
// the recovery makes only one.
func (r Recovery) lastOf(left leftover) string {
	if len(left.made) == 0 {
		return ""
	}
	op := left.made[len(left.made)-1]
	if made := r.unfinished(); len(made) == 1 {
		for _, path := range []*string{&op.Path, &op.To} {
			if *path == made[0].Data {
				*path = "the data directory"
			}
			*path = strings.TrimPrefix(*path, made[0].Data+"/")
		}
	}
	return op.String()
}

// unfinished returns the members that the recovery makes.
func (r Recovery) unfinished() []Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m Member) bool { return m.Finished })
}

// Finder looks for traps.
type Finder struct {
	Site harness.Workplace
	// Programs is the folder of the etcd to start.
	Programs string
	// Work is a folder for disks and other files, which goes with the run.
	Work string
	// Logs receives a folder for each trap, with the logs of the members.
	Logs string
	// PowerLoss takes back what the recovery did not sync.
	PowerLoss bool
	// Keys is the number of keys in the backup.
	Keys int64

	mount               *faultydisk.Mount // of folder at path; each folder in it is a disk
	folder, path        string
	disks, done, chosen atomic.Int64
	want                string // the digest of the keys
}

// Open makes the disks. The program shows them under this name; see faultydisk.Open.
func (f *Finder) Open(ctx context.Context, program, name string) (err error) {
	f.folder, f.path = filepath.Join(f.Work, "interrupted"), filepath.Join(f.Work, "interrupting")
	if err := errors.Join(os.Mkdir(f.folder, 0o700), os.Mkdir(f.path, 0o700)); err != nil {
		return err
	}
	f.mount, err = faultydisk.Open(ctx, program, f.folder, f.path, name)
	return err
}

// Close ends the disks.
func (f *Finder) Close() error { return f.mount.Close() }

// ErrNoRecovery marks a recovery that does not work even if nobody interrupts it.
var ErrNoRecovery = errors.New("the recovery does not work without an interruption")

// Find breaks a recovery off at every operation that leaves something new, and returns what became of it. The lanes are the same recovery
// with members at different addresses, and are used side by side.
func (f *Finder) Find(ctx context.Context, lanes ...Recovery) (verify.Interruption, error) {
	result := verify.Interruption{PowerLoss: f.PowerLoss, Beside: len(lanes[0].Members) - len(lanes[0].unfinished())}
	made, err := f.uninterrupted(ctx, lanes[0])
	if err != nil {
		return result, err
	}
	numbers := steps(made, f.PowerLoss)
	result.Leftovers = make([]verify.Leftover, len(numbers))
	var next atomic.Int64
	f.done.Store(0)
	f.chosen.Store(int64(len(numbers)))
	work, ctx := errgroup.WithContext(ctx)
	for _, lane := range lanes {
		work.Go(func() error {
			for {
				i := int(next.Add(1)) - 1
				if i >= len(numbers) {
					return nil
				}
				var err error
				if result.Leftovers[i], err = f.try(ctx, lane, numbers[i]); err != nil {
					return fmt.Errorf("interrupt the recovery at operation %d: %w", numbers[i], err)
				}
				f.done.Add(1)
			}
		})
	}
	err = work.Wait()
	return result, err
}

// Tried returns how many of the leftovers of a running Find have been tried.
func (f *Finder) Tried() (done, of int64) { return f.done.Load(), f.chosen.Load() }

// uninterrupted returns the operations of a whole recovery, which must be complete.
func (f *Finder) uninterrupted(ctx context.Context, r Recovery) ([]faultydisk.Operation, error) {
	whole, err := f.interrupt(ctx, r, never)
	if err != nil {
		return nil, err
	}
	if whole.failure != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoRecovery, whole.failure)
	}
	ending, err := f.start(ctx, r, whole, "uninterrupted")
	if err == nil && ending.Kind != verify.Complete {
		err = fmt.Errorf("%w: the members end up as %s %s", ErrNoRecovery, ending.Kind, ending.Text)
	}
	return whole.made, err
}

// try breaks the recovery off once.
func (f *Finder) try(ctx context.Context, r Recovery, number int) (try verify.Leftover, err error) {
	left, err := f.interrupt(ctx, r, number)
	if err != nil {
		return try, err
	}
	try = verify.Leftover{Number: number, After: r.lastOf(left)}
	again, err := f.run(ctx, r, left, 0)
	if err != nil {
		return try, err
	}
	name := strconv.Itoa(number)
	if len(again.made) > 0 {
		ending, err := f.start(ctx, r, again, name+"-again")
		if err != nil {
			return try, err
		}
		try.Again = &ending
		if left, err = f.interrupt(ctx, r, number); err != nil {
			return try, err
		}
	}
	try.Start, err = f.start(ctx, r, left, name)
	return try, err
}

// leftover is what a recovery has left on a disk.
type leftover struct {
	disk    string
	made    []faultydisk.Operation
	failure error // of the program
}

// never stands for the number of an operation: the recovery is not killed.
const never = -1

// interrupt runs the recovery on a new disk and kills it as soon as it has made the operation of this number.
func (f *Finder) interrupt(ctx context.Context, r Recovery, number int) (leftover, error) {
	left := leftover{disk: strconv.FormatInt(f.disks.Add(1), 10)}
	folder := filepath.Join(f.folder, left.disk)
	if err := os.Mkdir(folder, 0o700); err != nil {
		return left, err
	}
	if r.Before != nil {
		if err := r.Before(ctx, folder); err != nil {
			return left, fmt.Errorf("prepare the recovery: %w", err)
		}
	}
	if number == 0 {
		return left, nil
	}
	return f.run(ctx, r, left, max(number, 0))
}

// run runs the recovery on the disk, and kills it after the operation of this number; 0 for never.
func (f *Finder) run(ctx context.Context, r Recovery, left leftover, killAt int) (leftover, error) {
	if err := f.mount.Watch(left.disk, killAt); err != nil {
		return left, err
	}
	left.failure = r.Run(ctx, filepath.Join(f.path, left.disk))
	if ctx.Err() != nil {
		return left, context.Cause(ctx)
	}
	made, err := f.mount.Watched(left.disk)
	if err != nil {
		return left, err
	}
	left.made = made
	if left.failure != nil && len(made) < killAt {
		return left, left.failure // nobody has killed it
	}
	after := faultydisk.Works
	if f.PowerLoss && killAt > 0 {
		after = faultydisk.LostPower
	}
	return left, f.mount.Set(left.disk, after)
}
