package diagnose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Decide returns the diagnosis that follows from the facts. It does no I/O.
func Decide(f Facts) Diagnosis {
	c := f.cluster()
	d := Diagnosis{
		Condition: c.condition(),
		Cluster:   c.view.cluster,
		Quorum:    c.members.hasQuorum(),
		Alarms:    memberstatus.Alarms(c.alarms),
		Members:   append([]Member{}, c.members...),
	}
	d.Summary, d.Steps = map[Condition]func() (string, []Step){
		Healthy:           c.healthy,
		Unknown:           c.unknown,
		Degraded:          c.bringBack,
		MembersDown:       c.bringBack,
		MemberLost:        c.replace,
		MemberNotStarted:  c.startNew,
		QuorumLost:        c.recoverFromSurvivor,
		NoDatabase:        c.recoverFromBackup,
		Certificates:      c.fixCertificates,
		Partition:         c.fixNetwork,
		Stalled:           c.findStall,
		Inconsistent:      c.compareMembers,
		Split:             c.endSplit,
		NoSpaceAlarm:      c.reclaimSpace,
		CorruptAlarm:      c.disarm,
		DiskFull:          c.freeDisk,
		DiskError:         c.fixDisk,
		BadSettings:       c.fixSettings,
		UnfinishedRestore: c.finishRestore,
	}[d.Condition]()
	d.Notes = append(c.notes(d.Condition), c.usageNotes(d.Steps)...)
	return d
}

// usageNotes explains why the arguments or the advice to change hosts may have no effect.
func (c cluster) usageNotes(steps []Step) (notes []string) {
	for _, name := range c.Lost {
		isListed := slices.ContainsFunc(c.members, func(m Member) bool { return m.Name == name || m.ID.String() == name })
		if !isListed && len(c.members) > 0 {
			notes = append(notes, fmt.Sprintf("--lost %q is not in the member list.", name))
		}
	}
	if c.Host == nil && slices.ContainsFunc(steps, func(s Step) bool { return s.On != "" }) {
		notes = append(notes, "No member's static pod or systemd unit was found on this host. If you start etcd in a different way, "+
			"follow the manual steps in docs/cluster-down.md.")
	}
	return notes
}

// notes returns what was not checked, and the observations that the advice does not cover.
func (c cluster) notes(condition Condition) (notes []string) {
	add := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
	local := c.members.local()
	if len(c.members) == 1 && c.members[0].ID != 0 {
		add("The member list has no other member. If the cluster should have more, run `%s diagnose URL` with their client URLs.", c.Program)
	}
	if serving := c.members.in(Serving).voters(); condition == Healthy && len(serving) > 1 && len(c.Hashes) < len(serving) {
		add("Not all members' data could be compared. To compare it, run `%s check` with the members' client URLs.", c.Program)
	}
	if local.is(Stopped) && !c.Host.Data.Verified {
		add("The files in %s were not completely verified.", shell.Path(c.Host.DataDir))
	}
	if c.Host != nil && c.Host.Data.Err != nil && condition != DiskError && (condition != Unknown || !c.hasUnreadFiles()) {
		remedy := ""
		if errors.Is(c.Host.Data.Err, fs.ErrPermission) {
			remedy = " Run the command as root."
		}
		add("The files in %s could not be examined: %v.%s", shell.Path(c.Host.DataDir), c.Host.Data.Err, remedy)
	}
	for _, m := range c.members.in(Separate) {
		if m.Revision > c.view.revision && c.view.revision > 0 {
			add("%s is at a higher revision than the cluster, so it may have the data that you want to keep.", m.Name)
		}
	}
	return notes
}

func (c cluster) healthy() (string, []Step) {
	voters := len(c.members.voters())
	if spare := voters - c.members.majority(); spare > 0 {
		return fmt.Sprintf("The cluster is healthy, and tolerates the loss of %d of its %d voting members.", spare, voters), nil
	}
	return fmt.Sprintf("The cluster is healthy, but with %s it is one failure away from losing quorum.", count(voters, "voting member")), nil
}

func (c cluster) unknown() (string, []Step) {
	switch unreachable := c.members.in(Unreachable); {
	case c.hasUnreadFiles():
		return fmt.Sprintf("Reading the files in %s timed out. Either the disk has stalled, or this host is overloaded.",
			shell.Path(c.Host.DataDir)), []Step{{Text: "Check `dmesg` and `uptime`."}, c.again()}
	case len(c.members) == 0:
		var reasons []Step
		for _, url := range slices.Sorted(maps.Keys(c.Responses)) {
			if err := c.Responses[url].Err; err != nil {
				reasons = append(reasons, Step{Text: fmt.Sprintf("%s: %s.", url, reason(err))})
			}
		}
		return "No member list could be read, so the cluster's state is unknown.", append(reasons,
			Step{Text: "Check the URLs and the credentials, or run `etcd-drill diagnose` without arguments on a member's host."})
	case len(unreachable) > 0:
		return fmt.Sprintf("%s running, but cannot be read from this host.", subject(unreachable, "is", "are")), append([]Step{{
			Text: "Specify a client URL for each member, and check --cacert, --cert and --key.",
		}}, c.goTo(unreachable.remote())...)
	case c.members.local().isLost():
		return fmt.Sprintf("%s is not part of a cluster, and its settings may not list all members.", c.Host.Name), []Step{
			{Text: "If the cluster has members that are not shown here, run `etcd-drill diagnose` on their hosts."},
			{Text: "If it has none:", Script: c.diagnoseHere(nil), Alternative: true},
		}
	case len(c.strangers()) > 0:
		return fmt.Sprintf("The listed members are healthy, but none of them responds at %s.", series(c.strangers())),
			[]Step{{Text: "Check the URLs. If they are correct, run `etcd-drill diagnose` on those hosts."}}
	}
	return "The cluster has quorum, but its alarms cannot be read without a login.",
		[]Step{{Text: "Add --user with a user that has the root role."}}
}

// bringBack advises on members that do not respond, and that may still have their data.
func (c cluster) bringBack() (string, []Step) {
	missing := c.members.in(Down, Silent, Stopped, Hung)
	local := c.members.local()
	summary := fmt.Sprintf("The cluster has no quorum, and %s not respond.", subject(missing, "does", "do"))
	if c.members.hasQuorum() {
		margin := "has quorum"
		if len(c.members.in(Serving, Unreachable).voters()) <= c.members.majority() {
			margin = "is one failure away from losing quorum"
		}
		summary = fmt.Sprintf("%s not respond, and the cluster %s.", subject(missing, "does", "do"), margin)
	}
	if local.is(NoQuorum) && len(c.members.in(Silent)) == len(c.members)-1 {
		summary = fmt.Sprintf("%s has no quorum, and %s not respond. This host may be cut off from a cluster that still works.",
			local.Name, subject(missing, "does", "do"))
	}
	steps := c.keepWAL()
	switch local.State { //nolint:exhaustive // other states need no restart
	case Stopped:
		steps = append(steps, c.control(local.Name+" has its data. Start it; this loses nothing.", c.Host.Commands.Start))
	case Hung:
		steps = append(steps, c.control(local.Name+" has locked its data, but does not respond. Unless its log shows that it is still "+
			"starting, restart it; this loses nothing.", c.Host.Commands.Stop, c.Host.Commands.Start))
	}
	if local.is(Stopped, Hung) {
		steps = append(steps, Step{
			Text:        "If it fails again, read its log" + c.logCommand() + ". If the log blames its data:",
			Script:      c.diagnoseHere(members{local}),
			Alternative: true,
		})
	}
	unseen := missing.in(Down, Silent)
	if len(unseen) == 0 {
		return summary, steps
	}
	text := "From this host, a stopped member and one that has lost its data look alike."
	var network []Step
	if len(unseen.in(Silent)) > 0 {
		text += " So does a member that is frozen, or cut off by the network."
		network = []Step{{
			Text:        "If a member responds only on its own host, the network has failed, and a restore will not help. " + c.checkNetwork(),
			Alternative: true,
		}}
	}
	return summary, slices.Concat(steps, []Step{{Text: text}}, c.goTo(unseen.remote()), network, []Step{{
		Text:        "If a host is gone for good, run this here with only the members that are really lost:",
		Script:      c.diagnoseHere(unseen),
		Alternative: true,
	}})
}

func (c cluster) fixCertificates() (string, []Step) {
	const noRestore = " A restore will not help."
	rejected := c.members.in(Rejected)
	if len(c.problems(node.ProblemCertificate)) == 0 {
		var steps []Step
		if local := rejected.local(); local.Local {
			steps = []Step{c.control("Correct the certificates of "+local.Name+", and restart it.", c.Host.Commands.Stop, c.Host.Commands.Start)}
		}
		return fmt.Sprintf("%s expired or mismatched certificates.", subject(rejected, "has", "have")) + noRestore,
			append(steps, c.goTo(rejected.remote())...)
	}
	var steps []Step
	var renewals []string
	for _, p := range c.Host.Problems {
		switch {
		case p.Renew != "":
			renewals = append(renewals, "kubeadm certs renew "+p.Renew)
		case p.Kind == node.ProblemCertificate:
			steps = append(steps, Step{Text: p.Text + "."})
		}
	}
	restart := c.control("Then restart etcd.", c.Host.Commands.Stop, c.Host.Commands.Start)
	if len(renewals) > 0 {
		restart = c.control("Renew etcd's expired certificates, and restart it. kubeadm's other certificates usually expire at the same "+
			"time; see `kubeadm certs check-expiration`.", renewals, c.Host.Commands.Stop, c.Host.Commands.Start)
	}
	return "The member on this host has expired or unusable certificates." + noRestore, append(steps, restart, c.again())
}

func (c cluster) fixNetwork() (string, []Step) {
	var steps []Step
	for _, m := range c.members.in(NoQuorum) {
		if unlinked := c.unlinked(m); len(unlinked) > 0 {
			steps = append(steps, Step{Text: fmt.Sprintf("%s is not connected to %s.", m.Name, series(unlinked.names()))})
		}
	}
	return fmt.Sprintf("%s running without quorum, although enough members are running. A restore will not help.",
			subject(c.members.in(NoQuorum), "is", "are")),
		append(steps, Step{Text: c.checkNetwork()})
}

// checkNetwork returns the advice for members that cannot reach each other.
func (c cluster) checkNetwork() string {
	var peerURLs []string
	for _, m := range c.members {
		peerURLs = append(peerURLs, m.PeerURLs...)
	}
	return fmt.Sprintf("Make sure that every member can reach %s. Check routes, firewalls, DNS and the peer certificates. Each member's "+
		"log%s shows why its connections fail.", series(peerURLs), c.logCommand())
}

func (c cluster) findStall() (string, []Step) {
	return fmt.Sprintf("%s connected to the other members, but did not serve a read in time.", subject(c.members.in(NoQuorum), "is", "are")),
		[]Step{{Text: "A member may be catching up, or its disk may be stalled or overloaded. Check the members' logs" + c.logCommand() +
			" and `dmesg` on their hosts. A restore will not help."}}
}

func (c cluster) compareMembers() (string, []Step) {
	steps := c.saveSnapshots(c.members)
	if local := c.members.local(); local.is(Ahead) && !local.responds() {
		steps = append(steps, Step{Text: fmt.Sprintf("Do not start %s, and keep %s. The other members may have restarted without their data.",
			local.Name, shell.Path(c.Host.DataDir))})
	}
	return "The members may have different data, and it is not clear whose is correct.", append(steps, Step{
		Text: "Compare the members' data with `etcd-drill inspect` and `etcd-drill open`. Then run `etcd-drill restore --force` with the " +
			"correct data.",
	})
}

func (c cluster) endSplit() (string, []Step) {
	return "The members belong to different clusters, as they do during an unfinished restore.", append(c.saveSnapshots(c.members), Step{
		Text: "To finish a restore, run the `etcd-drill restore --plan` command that the first host printed on every other host. To go " +
			"back, run `etcd-drill restore --undo` on the hosts that have been restored.",
	})
}

func (c cluster) reclaimSpace() (string, []Step) {
	serving := c.members.in(Serving).voters()
	return "The cluster rejects writes because a database has reached its quota (NOSPACE). A restore will not help.", []Step{{
		Text: "Discard the history of old revisions, defragment the members one at a time, and disarm the alarm. No current key is lost.",
		Script: script(c.clientSetup(serving),
			[]string{
				c.etcdctl("compaction --physical --command-timeout 10m ", c.view.revision) + " || true",
				c.etcdctl("defrag --command-timeout 10m"),
				c.etcdctl("alarm disarm"),
			}),
	}, {Text: "If the alarm returns, the current keys exceed the quota. Delete keys, or raise --quota-backend-bytes on every member."}}
}

func (c cluster) disarm() (string, []Step) {
	return "The cluster rejects writes because of a CORRUPT alarm, but all members now have the same data.", []Step{{
		Text:   "Disarm the alarm.",
		Script: script(c.clientSetup(c.members.in(Serving).voters()), []string{c.etcdctl("alarm disarm")}),
	}}
}

func (c cluster) freeDisk() (string, []Step) {
	dir := shell.Path(c.Host.Data.Full)
	return fmt.Sprintf("The file system of %s is full. A restore will not help.", dir), []Step{
		{Text: "Free up space, or enlarge the file system. Do not delete anything in etcd's member or WAL directory.", Script: "df -h " + dir},
		c.again(),
	}
}

func (c cluster) fixDisk() (string, []Step) {
	return fmt.Sprintf("The files in %s cannot be read: %v.", shell.Path(c.Host.DataDir), c.Host.Data.Err), []Step{
		{Text: "Check `dmesg` and the mount. If the disk cannot be repaired, replace it with an empty one."},
		c.again(),
	}
}

func (c cluster) fixSettings() (string, []Step) {
	var steps []Step
	for _, p := range c.problems(node.ProblemFlag, node.ProblemAddress) {
		steps = append(steps, Step{Text: p.Text + "."})
	}
	return "The member on this host cannot start correctly with its current settings.", append(steps, c.again())
}

func (c cluster) finishRestore() (string, []Step) {
	return "A restore or an undo on this host has been interrupted, so etcd cannot start.",
		[]Step{{Text: "Run the same `etcd-drill restore` command again."}}
}

// logCommand returns the command that shows the local member's log, in parentheses, or "".
func (c cluster) logCommand() string {
	if c.Host == nil || c.Host.Commands.Log == "" {
		return ""
	}
	return " (`" + c.Host.Commands.Log + "`)"
}

// subject returns the members' names, followed by the singular or the plural form of a verb.
func subject(list members, singular, plural string) string {
	return series(list.names()) + " " + english.PluralWord(len(list), singular, plural)
}

func series(words []string) string { return cmp.Or(english.WordSeries(words, "and"), "no member") }

func count(n int, noun string) string { return english.Plural(n, noun, "") }

// commas joins words as etcd's flags expect it.
func commas(words []string) string { return strings.Join(words, ",") }
