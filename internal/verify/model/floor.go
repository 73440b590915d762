package model

import "github.com/etcd-drill/etcd-drill/internal/verify"

// checkFloor requires that a write has a newer revision than every answer that came before it was called. Otherwise that answer had the
// revision of a write that did not exist, and a watch from the next revision on misses the write.
func (j *judge) checkFloor(s step) {
	if e := s.Entry; s.owns() && e.Revision <= e.Floor {
		j.found.add(verify.Violation{Kind: verify.Rewound, Revision: e.Revision},
			"%s was acknowledged at revision %d, although a client had been told of revision %d before the write was called",
			nameOf(e), e.Revision, e.Floor)
	}
}
