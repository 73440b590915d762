// Package loadtest runs a single-member etcd cluster in a child process, so that a test can kill or freeze a real server. A package that
// uses it must call Main from its TestMain. It needs a build tag, so that no unit test can start etcd.
package loadtest
