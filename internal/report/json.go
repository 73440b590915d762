package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// WriteJSON writes a result as one indented JSON document.
func WriteJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("write result as JSON: %w", err)
	}
	return nil
}

// MarshalJSON implements json.Marshaler. Required arrays are empty instead of null.
func (r Report) MarshalJSON() ([]byte, error) {
	type fields Report // without this method
	r.Phases, r.Skipped, r.Assumed = list(r.Phases), list(r.Skipped), list(r.Assumed)
	r.RTO.Parts = list(r.RTO.Parts)
	r.Verdict, r.Outage = WithArrays(r.Verdict), outageWithArrays(r.Outage)
	if r.Plan != nil {
		plan := *r.Plan
		plan.Commands = list(plan.Commands)
		r.Plan = &plan
	}
	if r.Fence != nil {
		fence := *r.Fence
		fence.Answers = list(fence.Answers)
		r.Fence = &fence
	}
	if r.Backup != nil && r.Backup.Kubernetes != nil {
		backup, kubernetes := *r.Backup, *r.Backup.Kubernetes
		kubernetes.Resources = list(kubernetes.Resources)
		backup.Kubernetes, r.Backup = &kubernetes, &backup
	}
	return marshal(fields(r))
}

// MarshalJSON implements json.Marshaler, as that of Report does.
func (s Summary) MarshalJSON() ([]byte, error) {
	type fields Summary
	s.Left.Names, s.Drills = list(s.Left.Names), list(s.Drills)
	return marshal(fields(s))
}

// MarshalJSON implements json.Marshaler, as that of Report does.
func (c Comparison) MarshalJSON() ([]byte, error) {
	type fields Comparison
	c.Outage, c.Ways = outageWithArrays(c.Outage), slices.Clone(list(c.Ways))
	for i := range c.Ways {
		c.Ways[i].Verdict = WithArrays(c.Ways[i].Verdict)
	}
	return marshal(fields(c))
}

// WithArrays returns the verdict with empty arrays instead of null, for a JSON file with only the verdict.
func WithArrays(v verify.Verdict) verify.Verdict {
	v.Findings, v.Claims = list(v.Findings), list(v.Claims)
	return v
}

func outageWithArrays(o *verify.Outage) *verify.Outage {
	if o == nil {
		return nil
	}
	whole := *o
	whole.Victims, whole.Survivors = list(o.Victims), list(o.Survivors)
	return &whole
}

func list[T any](items []T) []T {
	if items == nil {
		return []T{}
	}
	return items
}

// marshal encodes without escaping HTML, so that the setting of the outer encoder applies.
func marshal(value any) ([]byte, error) {
	var text bytes.Buffer
	err := WriteJSON(&text, value)
	return text.Bytes(), err
}

// ErrSchema marks a report of a schema version that this program does not read.
var ErrSchema = errors.New("unknown schema version")

// Read reads a report in its JSON form and ignores unknown fields. For another schema version it returns an error that wraps ErrSchema.
func Read(r io.Reader) (Report, error) {
	var out Report
	if err := json.NewDecoder(r).Decode(&out); err != nil {
		return Report{}, fmt.Errorf("read report: %w", err)
	}
	if out.SchemaVersion != SchemaVersion {
		return Report{}, fmt.Errorf("read report: %w %d, this program reads %d", ErrSchema, out.SchemaVersion, SchemaVersion)
	}
	return out, nil
}
