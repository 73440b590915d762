package ledger

// StoredKeyValue is the part of etcd's mvccpb.KeyValue that the ledger records. It is an interface so that this package does not depend
// on etcd.
type StoredKeyValue interface {
	GetKey() []byte
	GetValue() []byte
	GetCreateRevision() int64
	GetModRevision() int64
	GetVersion() int64
	GetLease() int64
}

// KeyValueOf converts kv to a KeyValue, with digest in place of the value.
func KeyValueOf(kv StoredKeyValue, digest string) KeyValue {
	return KeyValue{
		Key:     Key(kv.GetKey()),
		Digest:  digest,
		Create:  kv.GetCreateRevision(),
		Mod:     kv.GetModRevision(),
		Version: kv.GetVersion(),
		Lease:   kv.GetLease(),
	}
}

// RecordOf converts the key-value pair of a watch event to a Record. If deleted is true, the record is a tombstone. The caller sets Sub.
func RecordOf(kv StoredKeyValue, deleted bool, digest func(value []byte) string) Record {
	record := Record{Rev: kv.GetModRevision(), Key: Key(kv.GetKey()), Delete: deleted}
	if deleted {
		return record
	}
	record.Digest = digest(kv.GetValue())
	record.Create = kv.GetCreateRevision()
	record.Mod = kv.GetModRevision()
	record.Version = kv.GetVersion()
	record.Lease = kv.GetLease()
	return record
}
