package artifacts

import (
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// EventWarning is logged for each part of a request that has no effect, and for each warning about a scenario's steps.
const EventWarning EventName = "warning"

// Activity returns the progress line for the work that follows an event. It returns "" if the event does not start any lengthy work.
func Activity(e Event) string {
	if e.Name == EventPlanned {
		return recoveryActivity(e.Text)
	}
	if e.Name == EventSignalled { // the text is "FAULT MEMBER..."
		fault, members, _ := strings.Cut(e.Text, " ")
		return "taking down " + strings.ReplaceAll(members, " ", ", ") + " (--fault " + fault + ")"
	}
	if e.Name == EventScenarioStep {
		return e.Text
	}
	if e.Name == EventRetesting {
		return e.Text + " only restarted the members, which does not test a restore. Running it again with a majority's data wiped"
	}
	text := map[EventName]string{
		EventOpened:           "preparing etcd",
		EventWarning:          "warning: %s",
		EventSwept:            "%s",
		EventPrepared:         "using %s",
		EventStarting:         "starting %s",
		EventLoading:          "running the workload with %s",
		EventChanging:         "changing the cluster before the disaster (--history %s)",
		EventBackupCommand:    "taking a backup with %s",
		EventChoosing:         "looking for the newest backup in %s",
		EventSaving:           "reading %s",
		EventFetched:          "checking the backup",
		EventChecked:          "checked %s",
		EventInterrupting:     "interrupting the recovery of %s",
		EventEntered:          "injecting the fault during %s",
		EventStruck:           "observing the surviving members",
		EventObserved:         "%s",
		EventStopping:         "stopping the surviving members",
		EventReplaying:        "replaying the WALs %s",
		EventStep:             "running runbook step: %s",
		EventRestored:         "starting the restored cluster",
		EventStarted:          "waiting for a leader",
		EventDisarmed:         "disarmed %s",
		EventWritten:          "waiting for all members to converge",
		EventCaughtUp:         "%s has caught up",
		EventAgreed:           "reading the members' data",
		EventFencing:          "fencing check: starting %s next to the restored cluster",
		EventReadBack:         "verifying the data",
		EventAskingKubernetes: "reading the backup through kube-apiserver",
		EventOwnCheck:         "running the --verify script",
		EventAppStep:          "running the --app script: %s",
		EventUsing:            "crash-testing the recovered test cluster",
		EventUsed:             "cleaning up",
		EventJudged:           "cleaning up",
	}[e.Name]
	return strings.ReplaceAll(text, "%s", e.Text)
}

// recoveryActivity returns the progress line for a recovery. The event's text is "METHOD, cluster ID" or "by PROGRAM".
func recoveryActivity(text string) string {
	method, _, _ := strings.Cut(text, ", cluster ")
	switch {
	case text == "by an external restore":
		return "comparing the cluster with the backup"
	case strings.HasPrefix(text, "by "):
		return "recovering the test cluster with " + strings.TrimPrefix(text, "by ")
	case method == string(recovery.RouteRestore):
		return "restoring the backup into a new test cluster"
	}
	return "recovering the test cluster (" + method + ")"
}
