// Package load runs the workload. Workers write to a cluster and record every write and its outcome in a ledger. Optional readers and
// watchers record the responses that they receive, and probes exercise leases and compaction.
//
// The package does not know about faults or about how much data loss is expected.
//
// The subpackage loadtest runs an etcd for tests. Both may import harness and the groups next to or below it, except verify.
package load
