package interrupt

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// canaryPrefix begins the keys that are no part of a backup.
const canaryPrefix = "etcd-drill/canary/"

const canaryKey = canaryPrefix + "interrupt"

// clearWithin is how long members may take until it is clear how they end up. A member that never serves needs 14 s.
const clearWithin = 2 * time.Minute

// judge waits until it is clear how the members ended up, and returns the worst ending.
func (f *Finder) judge(ctx context.Context, members []*started) (worst verify.Ending, err error) {
	writing, stop := context.WithCancel(ctx)
	defer stop()
	for _, m := range members {
		go m.write(writing)
	}
	clear := await.Condition{Name: "members that serve, end or give up", Interval: 100 * time.Millisecond, Timeout: clearWithin}
	err = await.Until(ctx, clear, func(ctx context.Context) error {
		worst = verify.Ending{Kind: verify.Complete}
		var unclear error
		running := false
		for _, m := range members {
			ending, err := f.endingOf(ctx, m, members)
			if errors.Is(err, errUnclear) {
				unclear = err
			} else if err != nil {
				return err
			}
			worst = worst.OrWorse(ending)
			running = running || ending.Kind != verify.Refused && !m.Finished
		}
		if !running { // the others were restored before
			return nil
		}
		return unclear
	})
	return worst, err
}

// errUnclear marks a member that may still serve, end or give up.
var errUnclear = errors.New("takes no write yet")

func (f *Finder) endingOf(ctx context.Context, m *started, members []*started) (verify.Ending, error) {
	switch {
	case m.hasEnded():
		return m.refusal()
	case m.written.Load():
		return f.compare(ctx, m)
	case m.hasGivenUp():
		return m.silence(members), nil
	}
	return verify.Ending{}, fmt.Errorf("%s %w", m.Name, errUnclear)
}

// write writes through the member until it has acknowledged one write, and so has applied it.
func (s *started) write(ctx context.Context) {
	_ = await.Until(ctx, await.Condition{Name: "a write", Interval: 100 * time.Millisecond}, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // etcd itself gives up after 7
		defer cancel()
		_, err := s.client.Put(ctx, canaryKey, "written")
		if errors.Is(err, rpctypes.ErrTimeout) {
			s.timeouts.Add(1)
		}
		s.written.Store(err == nil)
		return err
	})
}

// compare compares what a member serves with the backup.
func (f *Finder) compare(ctx context.Context, m *started) (verify.Ending, error) {
	keys, digest, err := m.read(ctx)
	if err != nil {
		return verify.Ending{}, err
	}
	if f.want == "" && keys == f.Keys { // only the uninterrupted recovery sets it
		f.want = digest
	}
	switch {
	case digest == f.want:
		return verify.Ending{Kind: verify.Complete}, nil
	case keys == 0:
		return verify.Ending{Kind: verify.Empty, Member: m.Name}, nil
	}
	return verify.Ending{Kind: verify.Partial, Member: m.Name, Text: fmt.Sprintf("%d of %d keys", keys, f.Keys)}, nil
}

// read returns the number of keys of the backup that the member has, and a digest of them.
func (s *started) read(ctx context.Context) (keys int64, digest string, err error) {
	all, err := s.client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithSerializable())
	if err != nil {
		return 0, "", err
	}
	sum := sha256.New()
	for _, kv := range all.Kvs {
		if !strings.HasPrefix(string(kv.Key), canaryPrefix) {
			keys++
			sum.Write(fmt.Appendf(nil, "%q %q %d %d %d\n", kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version))
		}
	}
	return keys, string(sum.Sum(nil)), nil
}

// hasGivenUp tells whether a member has tried a write twice, for 7 s each. From 3.6 on it must tell the others its name before it serves
// clients (etcdserver/server.go, publishV3); before, it serves them and answers no write.
func (s *started) hasGivenUp() bool {
	return s.timeouts.Load() >= 2 || strings.Count(s.said(), "failed to publish local member") >= 2
}

// silence says why a member that has given up shows no write.
func (s *started) silence(members []*started) verify.Ending {
	if strings.Contains(s.said(), "elected leader") {
		return verify.Ending{Kind: verify.Mute, Member: s.Name}
	}
	for _, other := range members {
		if other != s && !other.Finished || s.Lost {
			return verify.Ending{Kind: verify.Waits, Member: s.Name}
		}
	}
	return verify.Ending{Kind: verify.Idle, Member: s.Name}
}

func (s *started) said() string {
	log, _ := os.ReadFile(s.log) // without a log, nothing becomes clear
	return string(log)
}

// refusal says why a member has ended. It is an error if that was not its own decision.
func (s *started) refusal() (verify.Ending, error) {
	said := strings.TrimSpace(s.said())
	reason := cmp.Or(strings.Join(exitcause.FatalLines(s.log), "; "), said[strings.LastIndex(said, "\n")+1:])
	if cause := exitcause.Cause(s.code, reason); cause != "" {
		return verify.Ending{}, await.Permanent(fmt.Errorf("%s ended with code %d, because the test machine failed: %s", s.Name, s.code, cause))
	}
	return verify.Ending{Kind: verify.Refused, Member: s.Name, Text: reason}, nil
}
