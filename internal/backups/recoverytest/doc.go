// Package recoverytest provides an in-process etcd server and helpers to create and compare its backups. Only tests import it. The server
// needs a build tag, so that no unit test can start it.
package recoverytest
