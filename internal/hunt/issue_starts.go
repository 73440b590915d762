package hunt

import (
	"encoding/json"
	"strings"
)

// maxStartsAndSnapshots is the number of entries that describeStarts lists for each node.
const maxStartsAndSnapshots = 20

// describeStarts lists, for each node, when its process started and when it applied a Raft snapshot from the leader. Both rebuild a
// member's state in memory. It returns "" if the logs show neither.
func describeStarts(logs []memberLog) string {
	var lines []string
	for _, log := range logs {
		entries := log.startsAndSnapshots()
		if len(entries) == 0 {
			continue
		}
		lines = append(lines, log.node+":")
		if omitted := len(entries) - maxStartsAndSnapshots; omitted > 0 {
			lines = append(lines, "  ...")
			entries = entries[omitted:]
		}
		lines = append(lines, entries...)
	}
	return strings.Join(lines, "\n")
}

// startsAndSnapshots returns an indented line, with the log's timestamp, for each start and for each Raft snapshot that was received.
func (l memberLog) startsAndSnapshots() (entries []string) {
	started := "started"
	for _, line := range l.lines {
		var entry struct{ TS, Msg string }
		if json.Unmarshal([]byte(line), &entry) != nil {
			entry.TS, entry.Msg, _ = strings.Cut(line, " I | ") // etcd 3.4's format
		}
		// See print in server/embed/etcd.go, and applySnapshot in server/etcdserver/server.go.
		switch {
		case entry.Msg == "starting an etcd server", strings.HasPrefix(entry.Msg, "etcdmain: etcd Version: "):
			entries = append(entries, "  "+entry.TS+" "+started)
			started = "restarted"
		case entry.Msg == "applying snapshot", strings.HasPrefix(entry.Msg, "etcdserver: applying snapshot at index "):
			entries = append(entries, "  "+entry.TS+" received a Raft snapshot")
		}
	}
	return entries
}
