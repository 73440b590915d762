package ownrecovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

const useGivenURLs = "Restore each member with the peer URL and the initial cluster that it is given, " +
	"or only the first member as a cluster of one, which may have any peer URL."

// CheckPeerURLs checks that the members which the named code has restored can reach each other. A single member needs no peer, so its URL
// can be updated after it has started. URLs that contradict each other are a *verify.ViolationError. Other URLs that the code has chosen
// may be right on its own hosts, and are an ordinary error.
func CheckPeerURLs(code string, filled []Directory) (untestable error) {
	if len(filled) == 1 {
		return nil
	}
	for _, dir := range filled {
		own := dir.peerURLsOf(dir.Member)
		for _, other := range filled {
			if problem := dir.contradiction(other); problem != "" {
				text := fmt.Sprintf("%s gave %s the peer URL %q, but %s", code, dir.Name, strings.Join(own, ","), problem)
				return verify.OwnCodeFailure(verify.WrongID, text, useGivenURLs)
			}
		}
		isChosenByCode := own != nil && !slices.Equal(own, []string{dir.PeerURL})
		if isChosenByCode && untestable == nil {
			untestable = problem.Next(fmt.Errorf("%s gave %s the peer URL %q instead of %s, so the members cannot reach each other in this test",
				code, dir.Name, strings.Join(own, ","), dir.PeerURL), "%s", useGivenURLs)
		}
	}
	return untestable
}

// contradiction describes how the other directory contradicts the peer URLs of d's member, or returns "".
func (d Directory) contradiction(other Directory) string {
	own := d.peerURLsOf(d.Member)
	listed := other.peerURLsOf(d.Member)
	switch {
	case d.Name == other.Name || own == nil:
		return ""
	case slices.Contains(own, other.PeerURL):
		return "that URL belongs to " + other.Name
	case listed != nil && !slices.Equal(own, listed):
		return fmt.Sprintf("%s expects it at %q", other.Name, strings.Join(listed, ","))
	}
	return ""
}

// peerURLsOf returns a member's peer URLs in the directory's database, or nil if the database does not list that member.
func (d Directory) peerURLsOf(id identity.MemberID) []string {
	for _, listed := range d.Database.Members {
		if listed.ID == id {
			return listed.PeerURLs
		}
	}
	return nil
}
