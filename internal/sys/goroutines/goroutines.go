// Package goroutines reads the goroutine dump that a Go program prints when it receives SIGQUIT.
package goroutines

// Signal is the harness.Signal for SIGQUIT, which makes etcd print the stacks of all goroutines to its log and exit with code 2.
const Signal = "quit"
