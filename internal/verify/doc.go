// Package verify computes the verdict of a run from its evidence. Judge is the only source of verdicts.
//
// The package does no I/O of its own. It only reads streams and plain values, so a stored run can be verified again offline.
//
// The comments use the following terms:
//   - The restore point, or R, is the revision at which the backup ends.
//   - The ledger is the record of every write of the workload and its outcome.
//   - An unknown write is one that may or may not have been applied, for example because the request timed out.
//   - The reference is the data that the ledger and all members are compared with: the backup or, if nothing was restored, one member.
//   - A check is required for each of its subjects, and has one Result for each. Nothing passes by default.
//   - A claim summarizes one check in the report, such as "members" or "identity".
//
// Package evidence defines the input, and package verdict the result. checks.go has the table of all checks. The subpackage model predicts
// etcd's responses. Neither may import anything that can reach a cluster.
package verify
