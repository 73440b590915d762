// Package deploy serves etcd-drill itself, and no test needs it. It embeds the files in this directory that the binary needs.
package deploy

import _ "embed"

//go:embed known-findings.yaml
var knownFindings string

// KnownFindings returns the content of known-findings.yaml, which lists open bugs in etcd.
func KnownFindings() []byte { return []byte(knownFindings) }
