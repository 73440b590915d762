// Package act groups what a drill does to its test cluster, apart from the workload, faults and restores:
//
//   - admin compacts, defragments, and manages alarms and users.
//   - reconfigure changes the members, alarms, users and version before a disaster.
//   - request sends a scenario's single requests, and compares the members afterward.
//   - backuptool runs the build's snapshot save, status and restore, and tests their promises.
//   - mistake observes members that were started on the wrong data, and corrupts copies of backups.
//   - ownrecovery runs the user's backup and restore code.
//   - interrupt kills a restore or a member at a file operation.
//   - readiness waits for a leader and the first write.
//   - application, apiserver and userscript run the user's application, a kube-apiserver, and the user's scripts and game days.
//   - supervisor stops every process of such a script.
//   - hostguard keeps those scripts from reaching real hosts and this machine's own etcd.
//   - observe writes to a cluster that the user has started for a drill, and follows its outages.
//
// These packages may import collect and the groups below it, but not spec or drill. Only userscript imports from ops.
package act
