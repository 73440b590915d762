//go:build integration

package replay

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// zeroPageOf zeroes a page of a value wherever the database has it. That is the page with the given offset in the value.
func zeroPageOf(t *testing.T, dir, value string, offset int) string {
	t.Helper()
	content, err := os.ReadFile(databaseIn(dir))
	check(t, err)
	const size = etcdtest.PageBytes
	for bytes.Contains(content, []byte(value)) {
		clear(content[(bytes.Index(content, []byte(value))+offset)/size*size:][:size])
	}
	check(t, os.WriteFile(databaseIn(dir), content, 0o600))
	return dir
}

func TestPageOfZerosInAValue(t *testing.T) {
	t.Parallel()
	const size = etcdtest.PageBytes
	value := strings.Repeat("v", 5*size)
	zeros := strings.Repeat("\x00", 5*size)
	// The WAL starts after this log.
	old := func(value string) raftLog {
		return soleVoter().request(putRequest("large", value)).large("old", 30).compact(32)
	}
	dirWith := func(t *testing.T, before, l raftLog) string {
		return withDatabase(t, stopped(t, 1, l[before.last():], l.last()), storedBackupOf(t, l))
	}
	zeroed := func(t *testing.T) string {
		return zeroPageOf(t, dirWith(t, old(value), old(value).large("new", 5)), value, 2*size)
	}
	for name, c := range map[string]struct {
		arrange         func(t *testing.T) string
		named, complete bool
	}{
		"in a file that looks intact":  {zeroed, true, true},
		"in a file without meta pages": {func(t *testing.T) string { return zeroMetaPages(t, zeroed(t)) }, true, false},
		"in a file with a corrupt meta page": {func(t *testing.T) string {
			dir := zeroed(t)
			content := contentOf(t, databaseIn(dir))
			content[size+20] ^= 1 // its checksum covers that byte, and bbolt uses the other meta page
			check(t, os.WriteFile(databaseIn(dir), content, 0o600))
			return dir
		}, true, false},
		"of a key that has been overwritten": {func(t *testing.T) string {
			return zeroPageOf(t, dirWith(t, old(value), old(value).put("large").large("new", 5)), value, 2*size)
		}, false, true},
		"that the WAL confirms": {func(t *testing.T) string {
			return dirWith(t, aged(), aged().putInTxn("large", zeros).large("new", 5))
		}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := c.arrange(t)
			result, err := replayed(t, Options{}, dir)
			if errors.Is(err, ErrHoles) {
				if !strings.Contains(err.Error(), "of large ") {
					t.Errorf("the error does not name the key: %v", err)
				}
				result, err = replayed(t, Options{AllowMissingKeys: true}, dir)
			}
			check(t, err)
			isInWarning := strings.Contains(strings.Join(result.Warnings, "\n"), "of large ")
			if slices.Equal(result.ZeroedKeys, []string{"large"}) != c.named || isInWarning != c.named || result.Complete != c.complete {
				t.Errorf("got %+v, want the key named: %t, complete: %t", result, c.named, c.complete)
			}
		})
	}
}
