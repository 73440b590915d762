package artifacts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// The formats of evidence.json that have no number in it: those of the commits 0efc070 and c787beb.
const (
	firstFormat  = 1
	secondFormat = 2
)

// stored is evidence.json with the fields that only the first format has.
type stored struct {
	verify.Evidence
	Reborn    []verify.Member `json:"reborn,omitempty"` // newCluster in later formats
	Freshness *struct {
		Key string    `json:"key"`
		At  time.Time `json:"at"`
	} `json:"freshness,omitempty"` // in report.json in later formats
}

// KeepEvidence writes evidence.json with the number of its format.
func (f Folder) KeepEvidence(ev verify.Evidence) error {
	ev.Format = verify.Format
	return WriteJSON(f.Evidence(), ev)
}

// readEvidence reads evidence.json of any format. The error wraps errNotCompared if the run ended before any member was compared.
func (f Folder) readEvidence() (ev stored, err error) {
	if err = ReadJSON(f.Evidence(), &ev); errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(f.report()); err == nil {
			return ev, fmt.Errorf("%s: %w", f, errNotCompared)
		}
		return ev, fmt.Errorf("%w: %s has no evidence.json; name the folder of a run", ErrNoDrill, f)
	}
	switch {
	case err != nil:
		return ev, err
	case ev.Format > verify.Format:
		return ev, fmt.Errorf("%s was written by a newer etcd-drill: its evidence has format %d, and this one reads formats up to %d; "+
			"use the newer one", f, ev.Format, verify.Format)
	case ev.Format == 0 && ev.Restored == nil:
		ev.Format, ev.Restored = firstFormat, ev.Reborn
		if ev.Members == 0 { // the first format has the file also if nothing was compared
			return ev, fmt.Errorf("%s: %w", f, errNotCompared)
		}
	case ev.Format == 0:
		ev.Format = secondFormat
	}
	return ev, nil
}

// complete adds what the first format has in its evidence to a stored report.
func (ev stored) complete(r *report.Report) {
	if ev.Freshness != nil && r.Backup != nil {
		r.Backup.Canary, r.Backup.Heartbeat = ev.Freshness.Key, ev.Freshness.At
	}
}
