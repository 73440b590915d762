// Package etcdtest runs an etcd server inside a test process, and stores the files that etcd has written as fixtures. Only tests import it.
// The server needs a build tag, so that no unit test can start it.
package etcdtest
