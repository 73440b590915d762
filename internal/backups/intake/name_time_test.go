package intake

import (
	"testing"
	"time"
)

func TestTimesInNames(t *testing.T) {
	for want, names := range map[string][]string{
		"2025-12-17T16:00:00Z": {
			"2025-12-17T16:00:00Z_etcd", "2025-12-17T16:00:00Z-000001/etcd.backup.gz", "etcd-20251217T160000Z.db", "2025-12-17T16-00-00-000Z",
			"etcd-2025-12-17T16:00:00.123456789Z.db", "etcd-2025-12-17_16-00-UTC.db", "etcd 2025-12-17 16:00:00 GMT.db", "e-2025-12-17_1600utc",
			"etcd-2025-12-17T18:00:00+02:00.db", "etcd-20251217-180000+0200.db", "etcd-2025-12-17T18:00+02.db", "2025-12-17T21-30-00+05-30",
			"etcd-2025-12-17T11:00:00-05:00.db", "etcd-2025-12-17T11:00-05:00.db", "etcd-20251217T110000-0500.db", "2025-12-17_18-00_UTC+2.db",
			"etcd-2025-12-18T01:00:00+09:00.db", "etcd-Wed Dec 17 16:00:00 UTC 2025.db", "Wed, 17 Dec 2025 17:00:00 +0100",
			"2025-12-17_21-30_UTC+5:30.db", "2025-12-17_12-30_GMT-3-30.db",
			"etcd-snapshot-ip-10-0-1-23-1765987200", "etcd-1765987200123.db", "etcd-1765987200123456789.db",
			"Full-00000000-20240115-1765987200.gz", "etcd-1765987200-rev-20240115.db", "ip-10-0-1-13-2025-12-17T16:00:00Z.db",
		},
		"2025-12-17T16:00:00 local": {
			"snapshot_2025-12-17_160000.db", "db-2025-12-17_16-00", "etcd-20251217160000.db", "db20251217160000", "etcd-202512171600.db",
			"etcd-2025121716.db", "etcd-2025-12-17_04-00-PM.db", "etcd-2025-12-17_16h00m00s.db", "etcd-2025-12-17_16-00-CET.db",
			"etcd-17-12-2025_16-00-00.db", "etcd-17-12-2025-16-00-00.db", "etcd-12-17-2025_16-00.db", "17.12.2025 16:00.db", "etcd-17122025-1600",
			"etcd-17Dec2025-1600.db", "etcd-Dec-17-2025_16-00.db", "2025-December-17_16-00", "etcd-2025_1217_1600.db", "Dec_17_16:00:00_CET_2025",
			"etcd-3.5.21-2025-12-17-16-00-00.db", "etcd-3-5-21-2025-12-17-16-00.db", "etcd-20251217-160000-01.db", "etcd-20251217160000123.db",
			"cluster-2024-01-05/etcd-2025-12-17_16-00.db", "etcd-2025-12-17_16-00-v3.6.4.db", "2025-12-17_16-00-zurich.db",
		},
		"2025-12-17T00:05:00 local": {"etcd-2025-12-17_12-05-AM.db"},
		"2025-12-17T12:05:00 local": {"etcd-2025-12-17_12-05-amd64.db"},
		"2025-12-24T01:15:00 local": {"etcd-24-12-2025_01-15-00.db", "etcd-24-12-2025-01-15-00.db", "etcd-24122025_0115.db", "24122025011500"},
		"2025-01-01T12:26:00 local": {"etcd-01-01-2025_12-26-00.db"},
		"2025-12-17T23:59:59 local": {
			"2025/12/17/etcd.db", "etcd-2025-12-17.db", "etcd20251217", "etcd-17-12-2025.db", "December 17, 2025.db", "2025.12.17.db",
			"etcd-2025-12-17_10.11.12.13.db", "etcd-10.0.1.12-2025-12-17.db", "k8s-1-23-2025-12-17.db", "2025-12-17/etcd-05-12-2025.db",
		},
		"": {
			"backup-7.db", "etcd-1000000631.db", "etcd-2000002699.db", "etcd-rev-1500002699.db", "etcd-v2024.1.15.db", "etcd-1970-01-01.db",
			"etcd-05-12-2025_01-15-00.db", "etcd-05122025.db", "etcd-24-12-2025-01-15.db", "etcd-31-02-2025_01-15.db", "etcd-2025-02-30.db",
			"etcd-25-12-17.db", "etcd-251217-160000.db", "etcd-17-Dec-25.db", "etcd-20-15-01.db", "etcd-201501.db", "10.20.15.101.db",
			"etcd-2014-12-17.db", "etcd-920251217.db", "etcd-3f1765987200ab9c.db", "20240115-1c2d-4e5f-8a9b-1765987200aa.db",
		},
	} {
		for _, name := range names {
			s := parseName(name).time.timestamp(time.Now())
			got := s.At.Format(time.RFC3339)
			if s.At.IsZero() {
				got = ""
			} else if s.zoneless {
				got = s.At.Format("2006-01-02T15:04:05 local")
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}

func TestNamesOfOneJob(t *testing.T) {
	for _, names := range [][2]string{
		{"etcd-2025-12-17.db", "etcd-2025-12-18.db.gz"},
		{"etcd-05-12-2025_01-15.db", "etcd-24-12-2025_13-15.db"},
		{"etcd-2025-10-25T03:00+02:00.db", "etcd-2025-10-26T03:00+01:00.db"},
		{"etcd-30-Nov-2025.db", "etcd-01-Dec-2025.db"},
		{"Full-00000000-00012345-1765987200.gz", "Full-00000000-00054321-1765990800.gz"},
	} {
		if a, b := parseName(names[0]).job, parseName(names[1]).job; a != b {
			t.Errorf("%q: got jobs %q and %q, want the same job", names, a, b)
		}
	}
}
