//go:build integration

package intake

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
)

//nolint:funlen // a single table
func TestNewestBackupInDirectory(t *testing.T) {
	ctx := recoverytest.Context(t)
	h := historyOf(t, ctx)
	one := h.day[0]
	two := h.day[1]
	three := h.day[2]
	four := h.day[3]
	db := func(snapshot []byte) []byte { return snapshot[:len(snapshot)-32] } // removes the checksum
	at := func(name string, data []byte, days int) packedFile {
		return packedFile{name, data, "", monday().AddDate(0, 0, days)}
	}
	const copied = 8 // the day on which all files in a directory were copied
	const resources = "static_kuberesources_2026-12-%d_030012.tar.gz"
	page := []byte(`<?xml version="1.0"?><Error><Code>AccessDenied</Code></Error>`)
	encryptedFile := []byte("age-encryption.org/v1\n")
	log := other("member.bak/wal/0.wal")
	const ambiguous = " could be the newest backup ("
	yesterday := at("etcd-2026-12-19.db", three, 5)
	for name, c := range map[string]struct {
		files []packedFile
		want  string // the chosen file or, if it contains a space, a substring of the error
		warns string // a substring of the warnings and concerns; empty for none
	}{
		// One job.
		"k3s, reinstalled": {[]packedFile{
			at("etcd-snapshot-a-1797476400", one, copied), at("etcd-snapshot-a-1797562800", two, copied),
			at("etcd-snapshot-a-1797649200", h.unrelated, copied),
		}, "etcd-snapshot-a-1797649200", "in etcd-snapshot-a-1797562800 to 2"},
		"etcd restarted empty and has keys again": {[]packedFile{
			at("etcd-2026-12-18.db", three, copied), at("etcd-2026-12-19.db", four, copied),
			at("etcd-2026-12-20.db", h.restoredOldToken, copied),
		}, "etcd-2026-12-20.db", "from 20 in etcd-2026-12-19.db"},
		"etcd restarted empty": {[]packedFile{at("etcd-2026-12-19.db", four, copied), at("etcd-2026-12-20.db", h.wiped, copied)},
			"etcd-2026-12-20.db", "the revision has gone back"},
		"restored with a new token": {[]packedFile{
			at("etcd-2026-12-19.db.gz", gzipped(t, two), copied), at("etcd-2026-12-20.db.gz", gzipped(t, h.restoredNewToken), copied),
		}, "etcd-2026-12-20.db.gz", "abandoned writes that are in etcd-2026-12-19.db.gz"},
		"bitnami, with an old hard link": {[]packedFile{
			at("db-2026-12-18_03-00", one, copied), at("db-2026-12-19_03-00", two, copied), at("db-2026-12-20_03-00", three, copied),
			{name: "db", link: "hard:db-2026-12-18_03-00"},
		}, "db-2026-12-20_03-00", ""},
		"an old db file next to .snap files": {[]packedFile{at("db", db(one), 0), at("etcd-2026-12-20.snap", three, 6)},
			"etcd-2026-12-20.snap", ""},
		"before and after noon": {[]packedFile{at("e-2026-12-20_03-00-PM.db", two, copied), at("e-2026-12-20_11-00-AM.db", one, copied)},
			"e-2026-12-20_03-00-PM.db", ""},
		"one directory per day": {[]packedFile{at("2026/12/19/etcd.db", two, copied), at("2026/12/20/etcd.db", three, copied)},
			"2026/12/20/etcd.db", ""},
		"a day without a backup": {[]packedFile{at("2026-12-19/etcd.db", two, 5), at("2026-12-20/backup.log", page, 6)},
			"2026-12-19/etcd.db", ""},
		"only users changed": {[]packedFile{at("a.db", h.day[4], 0), at("b.db", four, 0)}, "a.db", ""},

		// A job's newest file is corrupt.
		"empty":     {[]packedFile{yesterday, at("etcd-2026-12-20.db", nil, 6)}, "etcd-2026-12-20.db: backup is empty", ""},
		"zeros":     {[]packedFile{yesterday, at("etcd-2026-12-20.db", make([]byte, 9000), 6)}, "etcd-2026-12-20.db: backup is empty", ""},
		"truncated": {[]packedFile{yesterday, at("etcd-2026-12-20.db", four[:9000], 6)}, "etcd-2026-12-20.db: backup is truncated", ""},
		"a flipped bit": {[]packedFile{yesterday, at("etcd-2026-12-20.db", flipped(four, 9000), 6)},
			"etcd-2026-12-20.db: checksum mismatch", ""},
		"truncated gzip": {[]packedFile{yesterday, at("etcd-2026-12-20.db.gz", cut(gzipped(t, four)), 6)}, "archive is corrupt", ""},
		"empty gzip":     {[]packedFile{yesterday, at("etcd-2026-12-20.db.gz", gzipped(t, nil), 6)}, "20.db.gz: backup is empty", ""},
		"an error page":  {[]packedFile{yesterday, at("etcd-2026-12-20.db", page, 6)}, "etcd-2026-12-20.db is not an etcd backup", ""},
		"encrypted":      {[]packedFile{yesterday, at("etcd-2026-12-20.db.age", encryptedFile, 6)}, "db.age is encrypted with age", ""},
		"a link to a volume that is not mounted": {[]packedFile{yesterday, {name: "etcd-2026-12-20.db", link: "/gone/etcd-2026-12-20.db"}},
			"symbolic link to /gone/etcd-2026-12-20.db", ""},
		"an archive without a database": {[]packedFile{
			at("backup-2026-12-19.tar.gz", gzipped(t, tarred(t, at("a.db", one, 0))), 5),
			at("backup-2026-12-20.tar.gz", gzipped(t, tarred(t, other("ca.crt"))), 6),
		}, "backup-2026-12-20.tar.gz/ca.crt is not an etcd backup", ""},
		"only an older file": {[]packedFile{yesterday, at("etcd-2026-12-18.db", nil, 4)}, yesterday.name, ""},
		"all files":          {[]packedFile{at("mon.db", nil, 0), at("tue.db", nil, 1)}, "tue.db: backup is empty", ""},

		// Several members take backups, and one of them failed.
		"nodes": {[]packedFile{
			at("cp1/etcd-2026-12-20.db", two, copied), at("cp2/etcd-2026-12-20.db", two, copied), at("cp3/etcd-2026-12-20.db", nil, copied),
			at("cp1/etcd-2026-12-19.db", one, copied), at("cp2/etcd-2026-12-19.db", one, copied), at("cp3/etcd-2026-12-19.db", one, copied),
		}, "cp1/etcd-2026-12-20.db", "cp3/etcd-2026-12-20.db cannot be restored (backup is empty)"},
		"nodes, one with a flipped bit": {[]packedFile{
			at("cp1/etcd-2026-12-20.db", two, copied), at("cp2/etcd-2026-12-20.db", flipped(three, 9000), copied),
			at("cp2/etcd-2026-12-19.db", one, copied),
		}, "cp1/etcd-2026-12-20.db", "cp2/etcd-2026-12-20.db cannot be restored (checksum mismatch)"},
		"nodes, one file from an unknown cluster": {[]packedFile{
			at("etcd-cp1-20261220-030001.db", two, copied), at("etcd-cp2-20261220-030002.db", two, copied),
			at("etcd-cp3-20261220-030003.db", nil, copied),
		}, ambiguous + "etcd-cp3-20261220-030003.db cannot be restored, and its cluster is unknown: backup is empty", ""},
		"nodes that save one after another": {[]packedFile{
			at("a/etcd-2026-12-20_03-00.db", three, copied), at("b/etcd-2026-12-20_03-05.db", two, copied),
			at("c/etcd-2026-12-20_03-10.db", two, copied),
		}, "a/etcd-2026-12-20_03-00.db", ""},
		"no intact file in the newest set": {[]packedFile{
			at("a/etcd-2026-12-20.db", nil, copied), at("b/etcd-2026-12-20.db", nil, copied), at("a/etcd-2026-12-19.db", one, copied),
		}, "a/etcd-2026-12-20.db: backup is empty", ""},
		"openshift": {[]packedFile{
			at("m0/backup-2026-12-20_030012/snapshot_2026-12-20_030012.db", two, copied),
			at("m1/backup-2026-12-20_030012/snapshot_2026-12-20_030012.db", two, copied),
			at("m0/backup-2026-12-20_030012/"+fmt.Sprintf(resources, 20), gzipped(t, tarred(t, other("a"))), copied),
			at("m0/backup-2026-12-19_030012/snapshot_2026-12-19_030012.db", one, copied),
			at("m0/backup-2026-12-19_030012/"+fmt.Sprintf(resources, 19), gzipped(t, tarred(t, other("a"))), copied),
		}, "m0/backup-2026-12-20_030012/snapshot_2026-12-20_030012.db", ""},

		// Data directories.
		"a stopped member next to its backup": {[]packedFile{at("member/snap/db", db(three), 1), at("etcd-backup.snapshot", two, 1)},
			"member/snap/db", ""},
		"members at different revisions": {[]packedFile{at("m1/member/snap/db", db(two), 1), at("m2/member/snap/db", db(three), 1)},
			"m2/member/snap/db", ""},
		"kubeadm": {[]packedFile{
			at("kubeadm-backup-etcd-2026-12-20-18-02-44/etcd/member/snap/db", db(one), copied),
			at("kubeadm-backup-etcd-2026-12-20-18-22-34/etcd/member/snap/db", db(two), copied),
			at("kubeadm-backup-manifests-2026-12-20-18-22-34/etcd.yaml", page, copied),
		}, "kubeadm-backup-etcd-2026-12-20-18-22-34/etcd/member/snap/db", ""},
		"kubespray, with v2 data": {[]packedFile{
			at("etcd-2026-12-20_03:00:08/member/snap/db", db(h.wiped), copied), at("etcd-2026-12-20_03:00:08/snapshot.db", two, copied),
			at("etcd-2026-12-19_03:00:08/member/snap/db", db(h.wiped), copied), at("etcd-2026-12-19_03:00:08/snapshot.db", one, copied),
		}, "etcd-2026-12-20_03:00:08/snapshot.db", ""},
		"moved aside before a restore": {[]packedFile{at("member/snap/db", db(one), 1), at("member.bak/snap/db", db(three), 1), log},
			"member/snap/db", ""},
		"moved aside, with a date": {[]packedFile{at("member/snap/db", db(one), 1), at("member-20261215/snap/db", db(three), 1),
			other("member-20261215/wal/0.wal")}, "member/snap/db", ""},
		"k3s, moved aside": {[]packedFile{at("etcd-old-1797476400/member/snap/db", db(four), 3),
			at("snapshots/etcd-snapshot-a-1797562800", two, 4)}, "snapshots/etcd-snapshot-a-1797562800", ""},
		"only a moved-aside directory": {[]packedFile{at("member.bak/snap/db", db(one), 1), log, other("README")}, "member.bak/snap/db", ""},

		// Names without a time.
		"one after another":       {[]packedFile{at("mon.db", one, 0), at("tue.db", two, 1), at("wed.db", three, 2)}, "wed.db", ""},
		"copied together":         {[]packedFile{at("a.db", three, 0), at("b.db", one, 0), at("c.db", two, 0)}, "a.db", ""},
		"copied together, gzip":   {[]packedFile{at("a.gz", gzipped(t, three), 0), at("b.gz", gzipped(t, one), 0)}, "a.gz", ""},
		"an old copy, made later": {[]packedFile{at("etcd-2026-12-20.db", three, 6), at("copy.db", one, 6)}, "etcd-2026-12-20.db", ""},
		"an old copy, made hours later": {[]packedFile{at("etcd-2026-12-20.db", three, 6), {"copy.db", one, "", monday().Add(150 * time.Hour)}},
			ambiguous + "etcd-2026-12-20.db has a higher revision", ""},
		"restored with the default token": {[]packedFile{
			at("tue.db", two, 1), {"wed.db", h.restoredOldToken, "", monday().Add(30 * time.Hour)},
		}, "wed.db", "abandoned writes that are in tue.db"},
		"restored with the default token, a day ago": {[]packedFile{at("tue.db", two, 1), at("thu.db", h.restoredOldToken, 3)},
			"thu.db", "abandoned writes that are in tue.db"},
		"the newest file is corrupt": {[]packedFile{at("mon.db", one, 0), at("tue.db", nil, 1)},
			"tue.db or mon.db" + ambiguous + "tue.db cannot be restored, and its cluster is unknown: backup is empty", ""},
		"an error message, rotated": {[]packedFile{at("etcd.db.1", one, 5), at("etcd.db", []byte("Error: deadline exceeded\n"), 6)},
			ambiguous + "etcd.db cannot be restored, and its cluster is unknown: not an etcd backup", ""},
		"split": {[]packedFile{yesterday, at("etcd.db.gz.aa", gzipped(t, four)[:1000], 6), at("etcd.db.gz.ab", gzipped(t, four)[1000:], 6)},
			"etcd.db.gz.aa is part of a split file", ""},

		// Two clusters.
		"two jobs": {[]packedFile{at("main/a.db", two, 1), at("events/a.db", h.unrelated, 1)},
			ambiguous + "events/a.db has different members", ""},
		"two jobs, compressed": {[]packedFile{
			at("etcd1-2026-12-14.db.gz", gzipped(t, two), copied), at("etcd2-2026-12-14.db.gz", gzipped(t, h.unrelated), copied),
		}, ambiguous + "etcd2-2026-12-14.db.gz has different members", ""},
		"two jobs with the same names, addresses and tokens": {[]packedFile{at("prod.db", two, 1), at("staging.db", h.twin, 1)},
			ambiguous + "prod.db has different data than staging.db at the same revision", ""},
		"a restored copy running alongside the original": {[]packedFile{at("main/fri.db", three, 4), at("test/fri.db", h.restoredAhead, 4)},
			ambiguous + "main/fri.db has different members than test/fri.db", ""},
		"a different cluster's old backup": {[]packedFile{at("old.db", h.unrelated, 0), at("etcd-2026-12-20.db", two, 6)}, "etcd-2026-12-20.db",
			"does not continue the history of old.db"},
		"a restored copy that is saved after the original": {[]packedFile{
			at("main/2026-12-19_03-00.db", two, copied), at("test/2026-12-19_03-05.db", h.restoredNewToken, copied),
			at("main/2026-12-20_03-00.db", three, copied), at("test/2026-12-20_03-05.db", h.restoredAhead, copied),
		}, ambiguous + "main/2026-12-20_03-00.db has different members", ""},
		"the backup command, minutes after a restore": {[]packedFile{
			at("etcd-20261220T030000Z-cdf818194e3a8c32.db", two, copied),
			at("etcd-20261220T030500Z-fa3b91c7d2e4a6b8.db", h.restoredNewToken, copied),
		}, "etcd-20261220T030500Z-fa3b91c7d2e4a6b8.db", "abandoned"},

		// Other files next to a backup.
		"an empty log":     {[]packedFile{yesterday, at("etcd-backup.log", nil, 6)}, yesterday.name, ""},
		"a success marker": {[]packedFile{yesterday, at("last-backup", nil, 6)}, yesterday.name, ""},
		"a checksum and a key": {[]packedFile{yesterday, at(yesterday.name+".sha256", page, 6), at("etcd-ca.key", page, 6)},
			yesterday.name, ""},
		"an encrypted key":      {[]packedFile{yesterday, at("etcd-ca.key.age", encryptedFile, 6)}, yesterday.name, ""},
		"a link to the newest":  {[]packedFile{yesterday, {name: "latest", link: yesterday.name}}, yesterday.name, ""},
		"a dangling link":       {[]packedFile{yesterday, {name: "latest", link: "gone"}}, yesterday.name, "latest cannot be read"},
		"file server snapshots": {[]packedFile{yesterday, at(".snapshot/etcd-2026-12-20.db", four[:9000], 6)}, yesterday.name, ""},
		"a save in progress":    {[]packedFile{yesterday, at("etcd-2026-12-20.db.part", four[:9000], 6)}, yesterday.name, ""},
		"a copy in progress":    {[]packedFile{yesterday, at(".etcd-2026-12-20.db.Xa81Zq", four[:9000], 6)}, yesterday.name, ""},
		"a download in progress": {[]packedFile{yesterday, at("etcd-2026-12-20.db.6eF3a1B2", four[:9000], 6)},
			ambiguous + "etcd-2026-12-20.db.6eF3a1B2 cannot be restored, and its cluster is unknown", ""},
		"Windows thumbnails":  {[]packedFile{yesterday, at("Thumbs.db", []byte("\xd0\xcf\x11\xe0"), 6)}, yesterday.name, ""},
		"k3s SQLite database": {[]packedFile{yesterday, at("state.db", []byte("SQLite format 3\x00\x10"), 6)}, yesterday.name, ""},
		"no backup":           {[]packedFile{other("a"), other("b")}, "no etcd backup in /", ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			worker := offlinetest.Worker(t)
			putFiles(t, dir, c.files)
			received, err := Receive(ctx, Offer{Path: dir, Dir: t.TempDir(), Worker: worker})
			if err == nil {
				_, err = received.Check(ctx, worker)
			}
			isFile := !strings.Contains(c.want, " ")
			if isFile && (err != nil || received.Inside != c.want) || !isFile && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %q, %v; want %s", received.Inside, err, c.want)
			}
			for _, concern := range received.Concerns(time.Now(), true) {
				received.notes = append(received.notes, concern.Problem)
			}
			if warnings := strings.Join(received.notes, "\n"); !strings.Contains(warnings, c.warns) || (warnings != "") != (c.warns != "") {
				t.Errorf("got warnings %q, want %q", warnings, c.warns)
			}
		})
	}
}
