// Package spec defines and validates the specification of a drill, and generates the previews and runbooks that are printed for users.
//
// It may import collect and the groups below it, but not act.
//
// # Adding a field
//
// drill.Spec documents the fields and converts to [Request], so a new field belongs in both. One table in fields.go says whether each entry
// point applies a field, refuses it, or warns that it has no effect. A new field fails a test until it has a row. [Resolved] turns the
// request into the spec that runs. Commands mark their specs with [Derived], which turns the warnings off, because their modes warn about
// flags instead.
//
// A field that changes what a run tests also belongs in phase.TestOf. Otherwise, a run without the field replaces a failed run with it on
// the summary page (docs/report.md#which-runs-count).
package spec
