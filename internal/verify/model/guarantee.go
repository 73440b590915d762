// Package model compares what the clients of a cluster were told with what etcd promises
// (https://etcd.io/docs/v3.6/learning/api_guarantees/).
//
// Every answer of etcd carries its revision. So the answers are computed in one pass over the revisions, without a search: a small model of
// etcd holds the shared keys at each revision. It is a pure function of the record of the clients.
package model

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// breaches holds the first breach of each kind and member, and counts the others.
type breaches []breach

type breach struct {
	verify.Violation
	others int
}

// add returns the breach that is held.
func (b *breaches) add(found verify.Violation, format string, args ...any) *breach {
	for i := range *b {
		if held := &(*b)[i]; held.Kind == found.Kind && held.Member == found.Member {
			held.others++
			return held
		}
	}
	found.Text = fmt.Sprintf(format, args...)
	*b = append(*b, breach{Violation: found})
	return &(*b)[len(*b)-1]
}

// all returns the breaches, which say how many others there were.
func (b breaches) all() (told []verify.Violation) {
	for _, one := range b {
		if one.others > 0 {
			one.Text += fmt.Sprintf(", and %d more like this", one.others)
		}
		told = append(told, one.Violation)
	}
	return told
}
