package report

import "strings"

// OwnCheck is the result of a check that the user has brought: a program or a function.
type OwnCheck struct {
	Passed    bool   `json:"passed"`
	Failure   string `json:"failure,omitempty"`   // why it has failed
	Undecided string `json:"undecided,omitempty"` // why it has no result
	// Output are the last lines of the program. They may hold secrets of the cluster.
	Output []string `json:"output,omitempty"`
}

// result is Passed without a check.
func (c *OwnCheck) result() Result {
	switch {
	case c == nil || c.Passed:
		return Passed
	case c.Undecided != "":
		return Unproved
	}
	return Failed
}

func (c *OwnCheck) answer() answer {
	a := answer{Question: "Your own check?", Short: "YES", Text: "it has passed", Class: c.result(), More: mapped(c.Output, strings.TrimSpace)}
	switch a.Class {
	case Failed:
		a.Short, a.Text = "NO", c.Failure
	case Unproved:
		a.Short, a.Text = "UNKNOWN", c.Undecided
	}
	return a
}
