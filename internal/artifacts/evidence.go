package artifacts

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// addStreams adds the record files of the folder to the evidence that evidence.json holds.
func (f Folder) addStreams(ev *verify.Evidence) {
	if ev.Witness != verify.BySource { // otherwise there is no ledger
		ev.Ledger = ledger.ReadEntries(Opener(f.Ledger()))
	}
	if ev.Base != nil {
		ev.Base.Keyspace, ev.Base.Leases = f.Keyspace(BaseName), f.leases(BaseName)
	}
	if ev.Source != nil {
		ev.Source.History, ev.Source.Keyspace = f.History(SourceName), f.Keyspace(SourceName)
		ev.Source.Leases = f.leases(SourceName) // the judge reads them only beside a State
	}
	for i := range ev.Restored {
		m := &ev.Restored[i]
		if m.ReadAt != 0 && m.Extent != verify.HashOnly { // 0 for a member that never reached the revision
			m.Keyspace = f.Keyspace(m.Name)
		}
		if m.ReadAt != 0 && m.Extent == verify.Everything {
			m.History = f.History(m.Name)
		}
		if m.State != nil {
			m.Leases = f.leases(m.Name)
		}
	}
	f.findSame(ev)
}

// findSame marks the histories and keyspaces of members that equal the reference's byte by byte, as in most drills. The judge does not
// compare these again.
func (f Folder) findSame(ev *verify.Evidence) {
	reference := cmp.Or(ev.Reference(), SourceName)
	history, keyspace := f.Shows(reference)
	wantHistory, wantKeyspace := digestOf(history), digestOf(keyspace)
	for i := range ev.Restored {
		m := &ev.Restored[i]
		history, keyspace := f.Shows(m.Name)
		m.SameHistory = m.Name != reference && m.History != nil && wantHistory != "" && digestOf(history) == wantHistory
		m.SameKeyspace = m.Name != reference && m.Keyspace != nil && wantKeyspace != "" && digestOf(keyspace) == wantKeyspace
	}
}

// digestOf returns the SHA-256 of a file; empty if it cannot be read, which the judge reports.
func digestOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // only read
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return string(sum.Sum(nil))
}

// ErrNoDrill marks a folder that holds no drill, or one that ended before there was anything to judge.
var ErrNoDrill = errors.New("no drill to judge")

// errNotCompared marks a drill that ended before any member was compared. Only its report can be shown.
var errNotCompared = fmt.Errorf("%w: it ended before any member was compared", ErrNoDrill)

// Judge judges the stored drill in this folder from its evidence alone, and changes nothing. A folder without the evidence of a member is
// an error that wraps ErrNoDrill.
func Judge(path string) (verify.Verdict, error) {
	return Folder(path).judge(nil, "")
}

// judge writes what does not fit into memory below spillDir, or below the system's folder for temporary files if it is empty.
func (f Folder) judge(lost func(ledger.Entry) error, spillDir string) (verdict verify.Verdict, err error) {
	ev, err := f.readEvidence()
	if err != nil {
		return verdict, err
	}
	return f.judgeThis(ev.Evidence, lost, spillDir)
}

func (f Folder) judgeThis(ev verify.Evidence, lost func(ledger.Entry) error, spillDir string) (verdict verify.Verdict, err error) {
	f.addStreams(&ev)
	scratch := &ledgerfile.Spill{Dir: spillDir}
	defer func() { err = errors.Join(err, scratch.Close()) }()
	verdict, err = verify.Judge(ev, verify.Output{Lost: lost, Scratch: scratch.File})
	if err != nil {
		return verdict, fmt.Errorf("judge %s: %w", f, err)
	}
	if _, err := os.Stat(f.Used().Evidence()); err != nil {
		return verdict, nil // the recovered cluster was not used
	}
	after, err := f.Used().judge(nil, spillDir)
	return verdict.With(verify.Afterwards{Verdict: after}), err
}

// JudgeAndKeep judges and writes verdict.json and lost.jsonl.
func (f Folder) JudgeAndKeep(spillDir string) (verdict verify.Verdict, err error) {
	file, err := Create(f.lost())
	if err != nil {
		return verdict, fmt.Errorf("judge: %w", err)
	}
	buffered := bufio.NewWriter(file)
	lines := json.NewEncoder(buffered)
	verdict, err = f.judge(func(e ledger.Entry) error { return lines.Encode(e) }, spillDir)
	if err := errors.Join(err, buffered.Flush(), file.Close()); err != nil {
		return verdict, err
	}
	return verdict, f.KeepVerdict(verdict)
}

// KeepVerdict writes verdict.json.
func (f Folder) KeepVerdict(verdict verify.Verdict) error {
	return WriteJSON(f.verdict(), report.WithArrays(verdict))
}

// Conclude keeps a verdict that was not made from evidence, notes it in the event log, and returns it.
func (f Folder) Conclude(events *Events, verdict verify.Verdict) (verify.Verdict, error) {
	return verdict, errors.Join(f.KeepVerdict(verdict), events.Emit(EventJudged, "%s", verdict.Outcome))
}

// IsIntact tells whether the verdict in the folder is intact.
func (f Folder) IsIntact() bool {
	var verdict verify.Verdict
	return ReadJSON(f.verdict(), &verdict) == nil && verdict.Outcome == verify.Intact
}
