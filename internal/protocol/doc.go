// Package protocol implements the conversation between a test and "etcd-drill rehearse --app -" or "etcd-drill observe URLS -": one request
// per line of input, and one line of JSON for each. Released clients depend on it, so fields can only be added. See docs/protocol.md.
//
// It may import drill and the groups below it.
package protocol
