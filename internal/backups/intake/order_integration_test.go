//go:build integration

package intake

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// withHeartbeat renews a Kubernetes node lease, writes more keys, and returns a snapshot.
func withHeartbeat(t *testing.T, ctx context.Context, server *recoverytest.Server, at time.Time, writes int) []byte {
	t.Helper()
	lease := fmt.Sprintf(`{"spec":{"renewTime":%q}}`, at.Format(time.RFC3339))
	if _, err := server.Client.Put(ctx, "/registry/leases/kube-node-lease/a", lease); err != nil {
		t.Fatal(err)
	}
	return saved(t, ctx, server, writes, at.String())
}

func TestChoiceFollowsTheAgeRule(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, layout := recoverytest.StartSingle(t, ctx)
	older := saved(t, ctx, server, 3, "older")
	newer := saved(t, ctx, server, 3, "newer")
	before := withHeartbeat(t, ctx, server, december(20, 3), 20)
	server.Stop()
	layout.Token = "restored"
	server = restored(t, ctx, older, layout)
	after := withHeartbeat(t, ctx, server, december(20, 3).Add(12*time.Minute), 1)
	server.Stop()
	server, _ = recoverytest.StartSingle(t, ctx)
	unrelated := withHeartbeat(t, ctx, server, december(20, 4), 1)

	copied := december(26, 12)
	at := func(name string, data []byte) packedFile { return fileAt(name, data, copied) }
	const ambiguous = ""
	for name, c := range map[string]struct {
		files []packedFile
		want  string
	}{
		"day first": {[]packedFile{at("e-20-12-2025_12-15-00.db", older), at("e-25-12-2025_06-15-00.db", newer)}, "e-25-12-2025_06-15-00.db"},
		"day first, older one ambiguous": {
			[]packedFile{at("e-05-12-2025.db", older), at("e-24-12-2025.db", newer)}, "e-24-12-2025.db",
		},
		"month first, newer one ambiguous": {
			[]packedFile{at("e-11-30-2025.db", older), at("e-12-01-2025.db", newer)}, "e-12-01-2025.db",
		},
		"all ambiguous": {[]packedFile{at("e-05-12-2025.db", older), at("e-06-12-2025.db", newer)}, "e-06-12-2025.db"},
		"different offsets": {
			[]packedFile{at("e-2025-10-26T02:30+02:00.db", older), at("e-2025-10-26T02:10+01:00.db", newer)}, "e-2025-10-26T02:10+01:00.db",
		},
		"downloaded newest first": {
			[]packedFile{at("e-2025-12-26_03-00.db", older), fileAt("e-2025-12-26_04-00.db", newer, december(26, 11))}, "e-2025-12-26_04-00.db",
		},
		"name in the future": {
			[]packedFile{fileAt("e-2099-01-01.db", older, december(1, 3)), at("e-2025-12-24.db", newer)}, "e-2025-12-24.db",
		},
		"name and modification time in the future": {
			[]packedFile{fileAt("e-2099-01-01.db", older, copied.AddDate(73, 0, 0)), at("e-2025-12-24.db", newer)}, "e-2025-12-24.db",
		},
		"modified in the future": {[]packedFile{fileAt("a.db", older, copied.AddDate(70, 0, 0)), at("b.db", newer)}, "b.db"},
		"modified in 1970":       {[]packedFile{at("a.db", older), fileAt("b.db", newer, time.Unix(1, 0))}, "b.db"},
		"stale snapshot in the last archive": {[]packedFile{
			at("e-2025-12-24.tar", tarred(t, fileAt("a.db", newer, december(24, 3)))),
			at("e-2025-12-25.tar", tarred(t, fileAt("a.db", older, december(1, 3)))),
		}, "e-2025-12-24.tar/a.db"},
		"heartbeats across a restore": {[]packedFile{at("before.db", before), at("after.db", after)}, "after.db"},
		"heartbeats override mtimes":  {[]packedFile{at("before.db", before), fileAt("after.db", after, december(21, 3))}, "after.db"},
		"heartbeats override names":   {[]packedFile{at("2025-12-22.db", before), at("2025-12-21.db", after)}, "2025-12-21.db"},
		"heartbeats of two clusters":  {[]packedFile{at("prod.db", before), at("staging.db", unrelated)}, ambiguous},
		"copy without a heartbeat":    {[]packedFile{at("a.db", older), at("b.db", before)}, "b.db"},
		"one member's backup is corrupt": {
			[]packedFile{at("a/2025-12-20.db", before), at("b/2025-12-20.db", nil), at("b/2025-12-19.db", older)}, "a/2025-12-20.db",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			putFiles(t, dir, c.files)
			received, err := Receive(ctx, Offer{Path: dir, Dir: t.TempDir(), Worker: offlinetest.Worker(t)})
			if received.Inside != c.want || (c.want == ambiguous) != errors.Is(err, recovery.ErrNotBackup) {
				t.Errorf("got %q, %v; want %q", received.Inside, err, c.want)
			}
			if err != nil && strings.Contains(err.Error(), "etcd-drill check") {
				t.Errorf("the hint assumes a command: %v", err)
			}
		})
	}
}

func TestNewestOfManyFiles(t *testing.T) {
	data := recoverytest.ReadAll(t, "../../../recovery/testdata/k3s-snapshot")
	dir := t.TempDir()
	name := func(hoursAgo int) string {
		return december(20, 3).Add(-time.Duration(hoursAgo) * time.Hour).Format("etcd-2006-01-02_15-04.db")
	}
	putFiles(t, dir, []packedFile{fileAt(name(0), data, december(20, 3)), fileAt(name(1), data, december(20, 2))})
	for i := 2; i < 12_000; i++ {
		if err := os.Link(filepath.Join(dir, name(1)), filepath.Join(dir, name(i))); err != nil {
			t.Fatal(err)
		}
	}
	received, err := Receive(t.Context(), Offer{Path: dir, Dir: t.TempDir()})
	if err != nil || received.Inside != name(0) {
		t.Errorf("got %q, %v; want %s", received.Inside, err, name(0))
	}
	if listed := Backups(t.Context(), dir); filepath.Base(listed[0].Name) != name(0) {
		t.Errorf("got %s first, want %s", listed[0].Name, name(0))
	}
}
