package drill

import (
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

type (
	// Event is one line of events.jsonl. It has a time (At), a Name and an optional Text. The first event also has the run ID (Run).
	Event = artifacts.Event
	// EventName identifies the kind of an Event.
	EventName = artifacts.EventName
	// Judgement is the result of JudgeAgain. Report is the stored report with the new verdict. Before and Reported are the outcomes stored in
	// verdict.json and report.json. Early is set if the run has no evidence to verify, and Older if its evidence predates format 3.
	Judgement = artifacts.Judgement
	// Pruned is the result of Prune: the number of run directories (Folders) and of Bytes removed.
	//
	// Deprecated: it serves etcd-drill itself, and is not meant for other programs.
	Pruned = artifacts.Pruned
)

// ErrNoDrill means that a directory does not contain a run, or that the run stopped before it had any evidence.
var ErrNoDrill = artifacts.ErrNoDrill

// Judge computes the verdict of the run in the given directory from its stored evidence. It does not modify the directory. If there is no
// evidence, the error wraps ErrNoDrill.
func Judge(path string) (Verdict, error) { return artifacts.Judge(path) }

// JudgeAgain verifies the run in the given directory again, and returns its report with the new verdict and the run's original targets. It
// does not modify the directory.
func JudgeAgain(path string) (Judgement, error) { return artifacts.JudgeAgain(path) }

// ReadEvents reads a run's events.jsonl file. A missing file yields no events, and a truncated file yields the events up to that point.
func ReadEvents(path string) ([]Event, error) { return artifacts.ReadEvents(path) }

// Prune removes the evidence of the runs in dir that finished before the given time, and keeps their results. It skips directories that
// were renamed or not written by a run. A dry run removes nothing.
//
// Deprecated: it serves etcd-drill itself, and is not meant for other programs.
func Prune(dir string, before time.Time, dryRun bool) (Pruned, error) {
	return artifacts.Prune(dir, before, dryRun)
}

// KeptData lists the data directories and backup copies that remain in the directory of a run or a comparison. See Keep.
//
// Deprecated: it serves etcd-drill itself, and is not meant for other programs.
func KeptData(path string) []report.KeptDir { return artifacts.KeptData(path) }

// The events of a drill, in their usual order.
const (
	EventOpened             = artifacts.EventOpened
	EventSwept              = artifacts.EventSwept
	EventPrepared           = artifacts.EventPrepared
	EventStarting           = artifacts.EventStarting
	EventReady              = artifacts.EventReady
	EventLoading            = artifacts.EventLoading
	EventWatching           = artifacts.EventWatching
	EventFilled             = artifacts.EventFilled
	EventChanging           = artifacts.EventChanging
	EventChanged            = artifacts.EventChanged
	EventBackupCommand      = artifacts.EventBackupCommand
	EventChoosing           = artifacts.EventChoosing
	EventSaving             = artifacts.EventSaving
	EventFetched            = artifacts.EventFetched
	EventChecked            = artifacts.EventChecked
	EventEntered            = artifacts.EventEntered
	EventSignalled          = artifacts.EventSignalled
	EventStruck             = artifacts.EventStruck
	EventObserved           = artifacts.EventObserved
	EventLoadStopped        = artifacts.EventLoadStopped
	EventStopping           = artifacts.EventStopping
	EventAllDown            = artifacts.EventAllDown
	EventReplaying          = artifacts.EventReplaying
	EventReplayed           = artifacts.EventReplayed
	EventPlanned            = artifacts.EventPlanned
	EventHandedOver         = artifacts.EventHandedOver
	EventStep               = artifacts.EventStep
	EventRunbookEnded       = artifacts.EventRunbookEnded
	EventRestored           = artifacts.EventRestored
	EventStarted            = artifacts.EventStarted
	EventElected            = artifacts.EventElected
	EventRead               = artifacts.EventRead
	EventDisarmed           = artifacts.EventDisarmed
	EventWritten            = artifacts.EventWritten
	EventResumed            = artifacts.EventResumed
	EventAgreed             = artifacts.EventAgreed
	EventWatched            = artifacts.EventWatched
	EventFencing            = artifacts.EventFencing
	EventFenced             = artifacts.EventFenced
	EventReadBack           = artifacts.EventReadBack
	EventAskingKubernetes   = artifacts.EventAskingKubernetes
	EventKubernetesAnswered = artifacts.EventKubernetesAnswered
	EventOwnCheck           = artifacts.EventOwnCheck
	EventAppStep            = artifacts.EventAppStep
	EventUsing              = artifacts.EventUsing
	EventUsed               = artifacts.EventUsed
	EventJudged             = artifacts.EventJudged
	EventJoined             = artifacts.EventJoined
	EventCaughtUp           = artifacts.EventCaughtUp
	EventReplaced           = artifacts.EventReplaced
	EventHealed             = artifacts.EventHealed
	EventInterrupting       = artifacts.EventInterrupting
	EventGaveUp             = artifacts.EventGaveUp
	EventClosed             = artifacts.EventClosed
	EventPreparingFence     = artifacts.EventPreparingFence
)
