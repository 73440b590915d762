// Package election adapts time limits to a cluster's election timeout. etcd requires that timeout to be at least five heartbeat intervals,
// so the results also allow for a long heartbeat interval.
package election

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// DefaultTimeout is etcd's default for --election-timeout.
const DefaultTimeout = time.Second

// Timeout returns the election timeout of a member with the given flags. If the flag is repeated, the last value wins, as in etcd.
func Timeout(args []string) time.Duration {
	for _, arg := range slices.Backward(args) {
		if value, found := strings.CutPrefix(strings.TrimLeft(arg, "-"), "election-timeout="); found {
			if millis, err := strconv.ParseUint(value, 0, 32); err == nil { // etcd does not start with an invalid value
				return time.Duration(millis) * time.Millisecond
			}
		}
	}
	return DefaultTimeout
}

// Allow returns limit, or the time for four rounds of voting if that is longer. Each round starts after one to two election timeouts
// (go.etcd.io/raft, resetRandomizedElectionTimeout). Use it for the timeout of a wait that can include an election, or one of etcd's own
// request timeouts, which are 5 seconds plus two election timeouts (server/config/config.go, ReqTimeout).
func Allow(limit, electionTimeout time.Duration) time.Duration { return max(limit, 8*electionTimeout) }

// Scale converts a period that suits the default election timeout to one that spans as many of the given timeouts. It never shortens the
// period. Use it for an observation that must outlast an election.
func Scale(period, electionTimeout time.Duration) time.Duration {
	return max(period, time.Duration(period.Seconds()/DefaultTimeout.Seconds()*float64(electionTimeout)))
}
