package exitcause

import (
	"encoding/json"
	"fmt"
	"strings"
)

// StaleSnapshotNotice is part of every result of StaleSnapshot. The shipped known findings quote it.
const StaleSnapshotNotice = "which it had saved after receiving a newer Raft snapshot"

// StaleSnapshot describes the cause of docs/etcd-bugs/stale-snapshot.md if a member's log shows it for the last start, and returns ""
// otherwise. The error with which such a member exits does not identify the bug, because a member that lacks the leader's snapshot
// altogether exits with the same one.
func StaleSnapshot(log string) string {
	var received, applied, savedLate, startedFrom uint64
	for line := range strings.Lines(log) {
		var entry struct {
			Msg      string `json:"msg"`
			Index    uint64 `json:"snapshot-index"`
			Incoming uint64 `json:"incoming-snapshot-index"`
		}
		if !strings.Contains(line, "snapshot") || json.Unmarshal([]byte(line), &entry) != nil {
			continue
		}
		switch entry.Msg {
		case "received and saved database snapshot": // server/etcdserver/api/rafthttp/http.go
			received = entry.Incoming
		case "applied incoming Raft snapshot": // the snapshot's record is in the WAL (server/etcdserver/raft.go)
			applied = entry.Index
		case "saved snapshot to disk": // the member's own snapshot (server/etcdserver/server.go)
			if entry.Index < received {
				savedLate = entry.Index
			}
		case "constructed a snapshot from WAL record": // server/etcdserver/bootstrap.go
			startedFrom = entry.Index
		}
	}
	if savedLate == 0 || startedFrom != savedLate || applied <= savedLate {
		return ""
	}
	return fmt.Sprintf("the member started from its own snapshot at index %d, %s at index %d", savedLate, StaleSnapshotNotice, applied)
}
