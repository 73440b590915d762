package diagnose

import (
	"context"
	"net"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

// leftAlone returns the outage in which m2 is the only member that has not been removed. stored is the list in the files of m1.
func leftAlone(stored []probe.Listed, change func(*Facts)) func(*Facts) {
	return func(f *Facts) {
		f.Host.Configured = configured(1, 2, 3)
		f.Host.Data.List = stored
		f.Host.Data.Holds.Index = 110
		f.run(true, func(r *probe.Response) { alone(r); r.Revision = 120; r.Status.Applied = 140 }, 2)
		change(f)
	}
}

// asFounder gives the cluster the ID that it has if m2 has created it, and that m2 gets again if it restarts empty.
func asFounder(f *Facts) {
	id := identity.ComputeClusterID([]identity.MemberID{2})
	f.Host.Data.Cluster = id
	for url, r := range f.Responses {
		r.Cluster = id
		f.Responses[url] = r
	}
}

// onDockerHost leaves only the member's directory and the published client URLs of m2 and m3.
func onDockerHost(f *Facts) {
	f.Host = &Host{DataDir: f.Host.DataDir, Data: f.Host.Data, FilesOnly: true}
	f.URLs = append(entry(2).ClientURLs, entry(3).ClientURLs...)
	f.Host = f.Host.withOwnEntry(f.URLs)
	for _, e := range three() {
		f.Responses[e.PeerURLs[0]] = probe.Response{Err: &net.DNSError{IsNotFound: true}}
	}
}

func TestRemovedMember(t *testing.T) {
	const rejoins = "m1 is not in the member list|--learner -- m1"
	unchanged := func(*Facts) {}
	expectDiagnoses(t, map[string]outage{
		"whose files list only the remaining member": {leftAlone(three()[1:2], unchanged), MemberLost, rejoins, "repeat remove"},
		"whose files list another removed member":    {leftAlone(three()[1:], unchanged), MemberLost, rejoins, "To keep the data"},
		"that has not learned of its removal":        {leftAlone(three(), unchanged), MemberLost, rejoins, "To keep the data"},
		"with more writes than the remaining member": {
			leftAlone(three(), func(f *Facts) { f.Host.Data.Holds.Revision = 130 }), MembersDown, "separate cluster", "member.old",
		},
		"or a first node that has restarted empty, and caught up": {leftAlone(three(), asFounder), Split, "To keep the data", "member.old"},
		"whose cluster is down": {
			leftAlone(three()[1:2], func(f *Facts) { f.fail(2, context.DeadlineExceeded) }), MembersDown, "host of m2", "start-etcd",
		},
		"whose successor runs on different files": {
			func(f *Facts) {
				old := f.Host.Data
				old.Member = 4
				f.run(true, nil, 1, 2, 3)
				f.Host.Data = old
				f.Host.HasAllSettings = false
			},
			Unknown, "member 4, which is not in", "member.old",
		},
		"or an unrelated etcd on a member's ports": {func(f *Facts) {
			wiped(f)
			f.Host.Configured = configured(1, 2, 3)
			f.run(true, func(r *probe.Response) { r.Self.Name = "stray"; alone(r) }, 2)
		}, Unknown, "is named stray, not m2", "member add"},
		"whose files were not read in time": {leftAlone(nil, func(f *Facts) {
			f.Host.Configured = configured(1)
			f.Host.Data = Data{Err: errStalled}
			f.URLs = entry(2).ClientURLs
		}), Unknown, "timed out", ""},
		"of which only the files are known": {
			leftAlone(three()[1:2], func(f *Facts) { onDockerHost(f); f.URLs = f.URLs[:1] }), Unknown, "member 1, which is not in|member add", "",
		},
	})
}

func TestSecondVoterThatCannotJoinAsALearner(t *testing.T) {
	// m1 has been removed, m2 is the only voter, and m3 is a learner.
	remaining := func(version string, running ...int) func(*Facts) {
		list := three()[1:]
		list[1].Learner = true
		return func(f *Facts) {
			f.Host.Configured = configured(1, 2, 3)
			f.Host.Data.List = list
			f.run(true, func(r *probe.Response) { r.List = list; r.Status.Version = version }, running...)
		}
	}
	const joins = "member add|member.old"
	expectDiagnoses(t, map[string]outage{
		"because of a running learner": {remaining("3.6.8", 2, 3), MemberLost, "Promote or remove m3|member promote 3|repeat remove 3", joins},
		"because of a lost learner": {
			func(f *Facts) { remaining("3.6.8", 2)(f); f.Lost = []string{"m3"} }, MemberLost, "Remove m3|repeat remove 3", joins + "|member promote",
		},
		"because etcd forgets promotions": {remaining("3.5.16", 2, 3), MemberLost, "Upgrade etcd", joins + "|member promote|member remove"},
	})
}

func TestJoinThatWentWrong(t *testing.T) {
	// The member has been added, and was then started with --initial-cluster-state=new.
	startedAsNew := func(added, other int, quorum bool) func(*Facts) {
		return func(f *Facts) {
			f.Host.Configured = configured(1, 2)
			f.run(quorum, func(r *probe.Response) {
				r.List = []probe.Listed{entry(other), {ID: 9, PeerURLs: entry(added).PeerURLs, Learner: quorum}}
			}, other)
			f.waiting(added, 8, 1)
			if added == 1 {
				f.Host.Data = Data{Locked: true, HasDB: true, HasWAL: true, Member: 1, Cluster: 8}
			}
		}
	}
	const joins = "as a new cluster|stop-etcd|member.old|--initial-cluster-state=existing"
	expectDiagnoses(t, map[string]outage{
		"on this host":               {startedAsNew(1, 2, false), MemberNotStarted, joins, "restore|member add"},
		"on this host, as a learner": {startedAsNew(1, 2, true), MemberNotStarted, joins, "restore|member add"},
		"on a different host":        {startedAsNew(2, 1, false), MemberNotStarted, "as a new cluster|host of 9", "restore"},
		"after a different host was told that it has no data": {func(f *Facts) {
			startedAsNew(1, 2, false)(f)
			f.fail(1, context.DeadlineExceeded)
			wiped(f)
			f.Lost = []string{"m1"}
		}, MemberNotStarted, "Start m1 as a new member", "restore"},
		"of a member that had joined": {func(f *Facts) { f.waiting(2, 8, 1) }, MembersDown, "stop it first", "--plan"},
	})
}

func TestPeerURLsThatThisHostCannotReach(t *testing.T) {
	corrupt := func(links map[identity.MemberID]bool, change func(*Facts)) func(*Facts) {
		return func(f *Facts) {
			f.Host.Data.Damage = "its database is corrupt"
			f.run(true, func(r *probe.Response) { r.Links = links }, 2, 3)
			change(f)
		}
	}
	linked := map[identity.MemberID]bool{2: true, 3: true}
	expectDiagnoses(t, map[string]outage{
		"while the members reach each other": {corrupt(linked, onDockerHost), MemberLost, "member add", "could not join"},
		"while they do not":                  {corrupt(map[identity.MemberID]bool{}, onDockerHost), MemberLost, "could not join", "member add"},
		"and a new member whose client URL was not specified": {corrupt(map[identity.MemberID]bool{1: true, 2: true, 3: true}, func(f *Facts) {
			f.run(true, func(r *probe.Response) { r.List[0].Learner = true; r.Links = f.Responses[r.ClientURL].Links }, 2, 3)
			f.Host.Data = Data{Locked: true, Member: 1, Cluster: 7, JoinsAs: asVoter, JoinsAt: entry(1)}
			onDockerHost(f)
		}), MemberJoining, "member promote", "restart it"},
		"although its member must": {corrupt(linked, func(f *Facts) {
			own := f.Host
			onDockerHost(f)
			f.Host = own
		}), MemberLost, "could not join", "member add"},
	})
}

func expired(f *Facts) {
	f.Host.Problems = []node.Problem{{Kind: node.ProblemCertificate, Certain: true, Renew: "etcd-server"}}
}

func TestMemberWithoutDataIsNotStarted(t *testing.T) {
	expectDiagnoses(t, map[string]outage{
		"after a renewal": {
			func(f *Facts) { expired(f); wiped(f) }, Certificates, "kubeadm certs renew etcd-server|Do not start m1", "start-etcd",
		},
		"unlike one with data": {expired, Certificates, "kubeadm certs renew etcd-server|start-etcd", "Do not start"},
	})
}

func TestRepairFromAHealthyMember(t *testing.T) {
	withList := func(list []probe.Listed, ids ...int) func(*Facts) {
		return func(f *Facts) {
			f.Host.Configured = configured(1, 2, 3)
			f.run(true, func(r *probe.Response) { r.List = list }, ids...)
		}
	}
	lost := func(name string, arrange func(*Facts)) func(*Facts) {
		return func(f *Facts) { arrange(f); f.Lost = []string{name} }
	}
	withLearner := three()
	withLearner[2].Learner = true
	expectDiagnoses(t, map[string]outage{
		"a member without data": {
			lost("m3", withList(three(), 1, 2)), MemberLost,
			"etcdctl member remove 3\netcdctl member add --peer-urls https://m3:2380 -- m3|--initial-cluster=m3=https://m3:2380,m1=", "",
		},
		"the same from outside, with too few URLs": {func(f *Facts) {
			f.run(true, func(r *probe.Response) { r.Links = map[identity.MemberID]bool{2: true} }, 1)
			f.fail(2, context.DeadlineExceeded)
			f.Host = nil
			f.URLs = entry(1).ClientURLs
			f.Lost = []string{"m3"}
		}, MemberLost, "m3 cannot be added from here yet. Only 1 of", "member remove|member add"},
		"a removed member":        {withList(three()[:2], 1, 2), Healthy, "--lost m3", "member add"},
		"the same, once declared": {lost("m3", withList(three()[:2], 1, 2)), Healthy, "member add --peer-urls https://m3:2380 -- m3", "remove"},
		"a second member":         {lost("m2", withList(three()[:1], 1)), Healthy, "--learner -- m2", "member remove"},
		"one that has not started": {
			withList(append(three()[:2], probe.Listed{ID: 9, PeerURLs: entry(3).PeerURLs}), 1, 2), MemberNotStarted, "--initial-cluster=m3=", "",
		},
		"a learner": {withList(withLearner, 1, 2, 3), Healthy, "etcdctl member promote 3", ""},
	})
}
