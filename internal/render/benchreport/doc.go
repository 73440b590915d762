// Package benchreport defines the result of a benchmark and renders it as text, HTML, SVG, JSON and JUnit XML. Package benchmark derives
// the statistics from the samples.
//
// Like package report, it performs no I/O other than on the writers that it is given.
package benchreport
