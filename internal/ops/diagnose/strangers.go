package diagnose

import (
	"fmt"
	"slices"
)

// strangers returns the URLs that the user has specified, and at which no member of this cluster has responded.
func (c cluster) strangers() []string {
	return slices.DeleteFunc(slices.Clone(c.URLs), func(url string) bool {
		r := c.Responses[url]
		if r.Err == nil {
			return viewOf(r).agrees(c.view)
		}
		return r.Quorum || isIntermediary(r.Err)
	})
}

// describeStrangers advises on a healthy cluster to which some of the user's URLs do not lead.
func (c cluster) describeStrangers() (string, []Step) {
	var separate, unread []string
	for _, url := range c.strangers() {
		if c.Responses[url].Err == nil {
			separate = append(separate, url)
		} else {
			unread = append(unread, url)
		}
	}
	if len(separate) == 0 {
		return fmt.Sprintf("The listed members are healthy, but none of them responds at %s.", series(unread)),
			[]Step{{Text: "Check the URLs. If they are correct, run `etcd-drill diagnose` on those hosts."}}
	}
	summary := fmt.Sprintf("The URLs lead to separate clusters. The cluster shown here does not include the etcd at %s", series(separate))
	hasOtherID := func(url string) bool { return c.Responses[url].Cluster != c.view.cluster }
	if !slices.ContainsFunc(separate, hasOtherID) {
		summary += ", although the cluster IDs are equal"
	}
	if len(unread) > 0 {
		summary += ". No member could be read at " + series(unread)
	}
	return summary + ".", []Step{{Text: "Check the URLs. If these members should form one cluster, stop their clients and save a snapshot " +
		"from each, because each may have writes that the others lack. Then restore every member from the same file, with a member list " +
		"that includes them all."}}
}
