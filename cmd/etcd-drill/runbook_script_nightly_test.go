//go:build integration && nightly

package main

import (
	"testing"
)

func TestRunbookExtractsOtherPackings(t *testing.T) {
	t.Parallel()
	expectExtraction(t, map[string]packedBackup{
		"with a leading ./":   {"gzip -c <plain >backup.db", "./backup.db"},
		"gzip twice":          {"gzip -c <plain | gzip -c >packed", "packed"},
		"base64":              {"base64 <plain >packed", "packed"},
		"appended tar":        {"echo old >a.db && tar -cf packed a.db && cp plain a.db && tar -rf packed a.db", "packed"},
		"tar with a colon":    {"tar -cf ./at-01:00.tar plain", "at-01:00.tar"},
		"directory in tar.gz": {"mkdir -p 't/a b' && cp plain 't/a b/a.db' && tar -C t -czf packed .", "packed"},
		"zip in gzip":         {"zip -q a.zip plain && gzip -c <a.zip >packed", "packed"},
		"gzip in tar":         {"gzip -c <plain >a.db.gz && tar -cf packed a.db.gz", "packed"},
		"tar.gz in directory": {"mkdir t && tar -czf t/a.tar.gz plain && echo a >t/README", "t"},
		"hostile file":        {"mkdir t && cp plain t/" + hostileName, "t"},
		"hostile gzip file":   {"mkdir t && gzip -c <plain >t/" + hostileName, "t"},
	})
}
