// Package artifacts reads and writes the run directory, which holds a run's event log, evidence, verdict and report.
//
// evidence.json includes an inventory of its fields and of the other evidence files, so that lost evidence can be told from optional
// evidence (inventory.go). When the run ends, the inventory also covers report.json, which has the targets. A benchmark's bench.json has an
// inventory of its own.
//
// The results for a kube-apiserver, an application, the user's own check and the user's backup are first collected in the report. Before
// the report is written, [Folder.RecordSupplements] adds them to the stored evidence and updates the verdict.
//
// The subpackage sweep removes what killed runs left behind. Both may import report, harness and the groups next to or below those.
package artifacts
