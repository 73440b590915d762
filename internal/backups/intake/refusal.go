package intake

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// maxCandidates limits how many backups a message lists.
const maxCandidates = 5

// CheckChoice decides whether a backup may be restored although the user has specified only its directory or archive. It returns the
// refusal of Choice.Decide, with the backups that the user can specify. source is the result of Check.
func (r Received) CheckChoice(source recovery.Source) error {
	for _, c := range r.choices {
		suggested, err := c.Decide(source)
		if errors.Is(err, ErrInDoubt) {
			return c.withCandidates(err, suggested, r.command)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// WithAlternatives adds the other backups in the directory to the error about a chosen backup that is corrupt. It accepts the result of a
// failed Receive.
func (r Received) WithAlternatives(err error) error {
	if !r.HasAlternatives() || !recovery.ProvedBad(err) {
		return err
	}
	c := r.choices[0]
	c.Newest.Problem = cmp.Or(c.Newest.Problem, "it is corrupt")
	suggested, _ := c.Decide(recovery.Source{}) // err is the reason for the refusal
	return c.withCandidates(err, suggested, r.command)
}

// HasAlternatives reports whether the backup was chosen from a directory or an archive that has another usable one.
func (r Received) HasAlternatives() bool {
	return len(r.choices) > 0 &&
		slices.ContainsFunc(r.choices[0].eligible, func(b *Backup) bool { return b != r.choices[0].Newest && isUsable(b) })
}

// Reference returns the backup that the doubt about Newest is based on, or nil.
func (c Choice) Reference() *Backup {
	if d := c.Newest.doubt; d != nil {
		return d.reference
	}
	return cmp.Or(c.alternative, c.rival, cmp.Or(c.uncompared...))
}

// withCandidates adds the backups that the user can specify to an error, and the command for the suggested one, if any.
func (c Choice) withCandidates(err error, suggested *Backup, command string) error {
	var lines []string
	for i, b := range c.eligible {
		if i < maxCandidates || slices.Contains([]*Backup{suggested, c.Newest, c.Reference()}, b) {
			lines = append(lines, "  "+c.describe(b))
		}
	}
	err = fmt.Errorf("%w.\nThe candidates, newest first:\n%s", err, strings.Join(lines, "\n"))
	switch {
	case c.inArchive && suggested == nil:
		return problem.Next(err, "Extract the archive, and specify one of its files")
	case c.inArchive:
		return problem.Next(err, "Extract the archive, and specify one of its files, such as %s", DisplayName(suggested.Name))
	case suggested == nil:
		return problem.Next(err, "Specify the one whose data you need. To compare them, run `etcd-drill inspect %s`", shell.Path(c.location))
	}
	return problem.Next(err, "Specify one of them, for example with `etcd-drill %s %s`. To compare them, run `etcd-drill inspect %s`",
		command, shell.Path(c.name(suggested)), shell.Path(c.location))
}

func (c Choice) describe(b *Backup) string {
	var details []string
	switch {
	case slices.Contains(c.uncompared, b):
		details = append(details, "not compared")
	case !isUsable(b):
		details = append(details, "cannot be restored")
	case b.Source.RestorePoint > 0:
		details = append(details, fmt.Sprint("revision ", b.Source.RestorePoint))
	}
	if b.isUnverified() {
		details = append(details, "not verified")
	}
	if len(details) == 0 {
		return shell.Path(c.name(b))
	}
	return shell.Path(c.name(b)) + " (" + strings.Join(details, ", ") + ")"
}
