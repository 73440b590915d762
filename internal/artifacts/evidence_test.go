package artifacts

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// The shortcut must never hide a difference. A file that differs, is unreadable or was not collected must be left to verify.Judge.
func TestMarkIdentical(t *testing.T) {
	for name, c := range map[string]struct {
		source            bool // whether the evidence includes a backup
		member            string
		extent            verify.Extent
		history, keyspace bool // expected SameHistory and SameKeyspace
	}{
		"identical":            {source: true, member: "content", history: true, keyspace: true},
		"different":            {source: true, member: "Content"},
		"truncated":            {source: true, member: "conten"},
		"missing":              {source: true},
		"keys only":            {source: true, member: "content", extent: verify.KeysOnly, keyspace: true},
		"hash only":            {source: true, member: "content", extent: verify.HashOnly},
		"identical, no backup": {member: "content", history: true, keyspace: true},
		"different, no backup": {member: "Content"},
	} {
		t.Run(name, func(t *testing.T) {
			f := Folder(t.TempDir())
			write := func(member, text string) {
				history, keyspace := f.DataFiles(member)
				for _, path := range []string{history, keyspace} {
					if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
						t.Fatal(err)
					}
					if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
			ev := verify.Evidence{Restored: []verify.Member{{Name: "m1", ReadAt: 9, Extent: c.extent}}}
			if reference := "m0"; c.source {
				ev.Source = &verify.Source{}
				write(BackupName, "content")
			} else {
				ev.Restored = append([]verify.Member{{Name: reference, ReadAt: 9}}, ev.Restored...)
				write(reference, "content")
			}
			if c.member != "" {
				write("m1", c.member)
			}
			f.addStreams(&ev)
			last := ev.Restored[len(ev.Restored)-1]
			if last.SameHistory != c.history || last.SameKeyspace != c.keyspace {
				t.Errorf("got SameHistory %t and SameKeyspace %t, want %t and %t", last.SameHistory, last.SameKeyspace, c.history, c.keyspace)
			}
			if first := ev.Restored[0]; !c.source && (first.SameHistory || first.SameKeyspace) {
				t.Error("the reference is marked as identical to itself, so it would never be read")
			}
		})
	}
}
