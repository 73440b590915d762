package recovery

// Contents summarizes the data that offline.Extract read from a backup.
type Contents struct {
	// HashKV is the hash that a server started on the backup computes at the restore point. With a bump, it is the hash at
	// offline.Extraction.BumpedTo, which covers the keys that were live at the restore point and the bump's placeholder record.
	//
	// If a server has itself compacted to exactly the requested revision, it returns the hash that it stored during that compaction, which
	// covers the preceding range (server/storage/mvcc/hash.go, HashByRev). A request for revision 0, the latest, always computes a new hash.
	HashKV uint32 `json:"hashKV"`
	// CompactRevision is the compaction point that HashKV was computed with, or -1 if there is none. Two hashes are comparable only if their
	// compaction points are equal.
	CompactRevision int64 `json:"compactRevision"`
	Records         int64 `json:"records"` // number of lines in the History file
	Keys            int64 `json:"keys"`    // number of lines in the Keyspace file
	Leases          int64 `json:"leases"`  // number of lines in the Leases file
	// FreeBytes is the size of the database's free pages, which a defragmentation removes.
	FreeBytes int64 `json:"freeBytes,omitempty"`
	// OldRevisionBytes estimates the space of overwritten and deleted keys, which a compaction at the restore point turns into free pages.
	OldRevisionBytes int64 `json:"oldRevisionBytes,omitempty"`
	// Kubernetes is nil unless the backup contains objects of a Kubernetes API server.
	Kubernetes *Kubernetes `json:"kubernetes,omitempty"`
}
