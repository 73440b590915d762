package artifacts

import (
	"fmt"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// EventWarning is logged for each part of a request that has no effect, and for each warning about a scenario's steps.
const EventWarning EventName = "warning"

// Activity returns the progress line for the work that follows an event. It returns "" if the event does not start any lengthy work.
func Activity(e Event) string {
	if e.Activity != "" {
		return e.Activity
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

// FaultEvent returns the event that precedes the injection of a fault into members.
func FaultEvent(at time.Time, fault string, members []string) Event {
	activity := "taking down " + strings.Join(members, ", ") + " (--fault " + fault + ")"
	return Event{At: at, Name: EventSignalled, Text: fault + " " + strings.Join(members, " "), Activity: activity}
}

// PlanEvent returns the event that precedes a recovery by etcd-drill.
func PlanEvent(plan recovery.Plan) Event {
	activity := fmt.Sprintf("recovering the test cluster (%s)", plan.Route)
	if plan.Route == recovery.RouteRestore {
		activity = "restoring the backup into a new test cluster"
	}
	return Event{At: time.Now(), Name: EventPlanned, Text: fmt.Sprintf("%s, cluster %s", plan.Route, plan.ClusterID), Activity: activity}
}

// ProgramEvent returns the event that precedes a recovery by the user's program.
func ProgramEvent(program string) Event {
	return Event{At: time.Now(), Name: EventPlanned, Text: "by " + program, Activity: "recovering the test cluster with " + program}
}

// ComparisonEvent returns the event that precedes the comparison with a cluster that the user has restored.
func ComparisonEvent() Event {
	return Event{At: time.Now(), Name: EventPlanned, Text: "by an external restore", Activity: "comparing the cluster with the backup"}
}
