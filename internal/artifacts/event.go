package artifacts

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"
)

// EventName names an event of a drill. Phases lie between two events, so that their times add up.
type EventName string

// The events of a drill, in their usual order.
const (
	EventOpened             EventName = "opened"
	EventSwept              EventName = "swept"               // dead runs were cleaned up
	EventPrepared           EventName = "prepared"            // etcd is available
	EventStarting           EventName = "starting"            // the first cluster's members are being started
	EventReady              EventName = "ready"               // every member answers
	EventLoading            EventName = "loading"             // the load began
	EventWatching           EventName = "watching"            // clients watch that will live through the disaster
	EventFilled             EventName = "filled"              // as many writes as asked for were acknowledged
	EventBackupCommand      EventName = "backup-command"      // the backup command of the user was started
	EventChoosing           EventName = "choosing"            // the newest backup in a folder is being looked for
	EventSaving             EventName = "saving"              // a snapshot or copy is being fetched
	EventFetched            EventName = "fetched"             // the source lies in the drill folder
	EventChecked            EventName = "checked"             // the source was read offline
	EventEntered            EventName = "entered"             // members do what Spec.During names
	EventSignalled          EventName = "signalled"           // the first victim is about to be hit
	EventStruck             EventName = "struck"              // the effect was seen on every victim
	EventObserved           EventName = "observed"            // the loss of quorum was proved, or disproved
	EventLoadStopped        EventName = "load-stopped"        // the ledger is closed
	EventStopping           EventName = "stopping"            // survivors are being stopped
	EventAllDown            EventName = "all-down"            // no member of the old cluster runs
	EventPlanned            EventName = "planned"             // the plan exists; nothing was restored yet
	EventHandedOver         EventName = "handed-over"         // the runbook of the user was started
	EventStep               EventName = "step"                // the runbook named a step; the text is its name
	EventRunbookEnded       EventName = "runbook-ended"       // with its exit code
	EventRestored           EventName = "restored"            // every member's directory is prepared
	EventStarted            EventName = "started"             // the new cluster's processes run
	EventElected            EventName = "elected"             // a member of the new cluster knows a leader
	EventRead               EventName = "first-read"          // first linearizable read
	EventDisarmed           EventName = "disarmed"            // alarms that the source carried were ended on the new cluster
	EventWritten            EventName = "first-write"         // first acknowledged write
	EventAgreed             EventName = "agreed"              // every member shows that write
	EventWatched            EventName = "watched"             // what the watching clients were told of is known
	EventFencing            EventName = "fencing"             // the old member is being started beside the new cluster
	EventFenced             EventName = "fenced"              // the observation of the fence ended
	EventReadBack           EventName = "read-back"           // every member's history and keyspace were read
	EventAskingKubernetes   EventName = "asking-kubernetes"   // a kube-apiserver is being started on the restored backup
	EventKubernetesAnswered EventName = "kubernetes-answered" // it has ended
	EventOwnCheck           EventName = "own-check"           // the user's own check of the recovered cluster begins
	EventUsing              EventName = "using"               // the recovered cluster is used, and will be killed
	EventUsed               EventName = "used"                // it was started again and read
	EventJudged             EventName = "judged"              // the verdict is written
	EventJoined             EventName = "joined"              // a learner joined a living cluster, or was promoted
	EventCaughtUp           EventName = "caught-up"           // a member that was added is ready; the text is its name
	EventReplaced           EventName = "replaced"            // the lost members were replaced in the living cluster
	EventHealed             EventName = "healed"              // an outage was undone without a restore
	EventInterrupting       EventName = "interrupting"        // a recovery is interrupted again and again
	EventGaveUp             EventName = "gave-up"             // the time limit or the user ended the run
	EventClosed             EventName = "closed"              // nothing of the drill is left outside its folder
	EventPreparingFence     EventName = "setting-aside"       // a directory is copied before its owner is wiped
)

// Event is one line of events.jsonl.
type Event struct {
	At   time.Time `json:"at"`
	Name EventName `json:"event"`
	// Run is the ID of the run; only the first event has it.
	Run string `json:"run,omitempty"`
	// Branch names the recovery of a comparison that the event belongs to.
	//
	// Deprecated: each recovery is a drill with a folder and an event log of its own.
	Branch string `json:"branch,omitempty"`
	// Text describes the event for people; it may be empty.
	Text string `json:"text,omitempty"`
}

// Events is the event log. Every event is written to the file at once, so that the log of a killed drill shows its last phase.
type Events struct {
	Run    string // its ID
	mu     sync.Mutex
	Out    io.Writer
	Notify func(Event)
	all    []Event
}

// Emit logs an event that happens now.
func (e *Events) Emit(name EventName, format string, args ...any) error {
	return e.EmitAt(time.Now(), name, format, args...)
}

// EmitAt logs an event that happened at this time.
func (e *Events) EmitAt(at time.Time, name EventName, format string, args ...any) error {
	event := Event{At: at, Name: name, Text: fmt.Sprintf(format, args...)}
	if name == EventOpened {
		event.Run = e.Run
	}
	line, err := json.Marshal(event)
	if err != nil {
		return fmt.Errorf("log event %s: %w", name, err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, err := e.Out.Write(append(line, '\n')); err != nil {
		return fmt.Errorf("log event %s: %w", name, err)
	}
	e.all = append(e.all, event)
	if e.Notify != nil {
		e.Notify(event)
	}
	return nil
}

// At returns when the event first happened, or the zero time.
func (e *Events) At(name EventName) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, event := range e.all {
		if event.Name == name {
			return event.At
		}
	}
	return time.Time{}
}

// Close closes the log.
func (e *Events) Close() error {
	if out, ok := e.Out.(io.Closer); ok {
		return out.Close()
	}
	return nil
}
