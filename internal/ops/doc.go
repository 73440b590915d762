// Package ops groups the commands for the user's own cluster and machine. Code that can stop one of the user's members, or change their
// data or backups, belongs here and nowhere else:
//
//   - backupjob is the backup command, and backupdir names, locks and deletes its files.
//   - diagnose derives the cluster's condition and the advice.
//   - restore plans, checks and undoes a restore. datadir swaps a member's data, and node finds, stops and starts the member.
//   - readonly serves a restored backup for the open command.
//   - doctor checks what this machine can run.
//
// These packages may import drill and the groups below it. Only ops and cmd may import node, datadir and restore, except that userscript
// looks up this machine's members.
package ops
