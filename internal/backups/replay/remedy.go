package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Remedy is a command that recovers a state that the failed command has not saved.
type Remedy struct {
	// Base is the database that the command starts from. It is empty for the cluster's first entry.
	Base string `json:"base,omitempty"`
	// Revision is the revision that the command recovers.
	Revision int64  `json:"revision"`
	Command  string `json:"command"`

	// condition completes the sentence "If ...". It is empty if there is no choice to make.
	condition string
	// paths, ignore and before are the options in which the command differs. paths is empty if Base must be restored as it is.
	paths  []string
	ignore []string
	before int64
	// needsBase is set if the command must start from its first argument, even if this command's backup is optional.
	needsBase bool
	// hasHoles and needsForce are set if the command needs --allow-missing-keys or --force.
	hasHoles, needsForce bool
}

// onlyIf returns the remedy with one more condition.
func (r Remedy) onlyIf(condition string) Remedy {
	if r.condition != "" {
		condition += " and " + r.condition
	}
	r.condition = condition
	return r
}

// withRemedies returns an error that ends with the commands, and records them in the result.
func (r *replay) withRemedies(err error, result *Result, remedies ...Remedy) error {
	var texts []string
	for _, remedy := range remedies {
		remedy.Command = r.command(remedy)
		result.Remedies = append(result.Remedies, remedy)
		lead := "Recover"
		if remedy.condition != "" {
			lead = "If " + remedy.condition + ", recover"
		}
		what := "everything"
		if remedy.hasHoles {
			what = "the other keys"
		}
		texts = append(texts, fmt.Sprintf("%s %s up to revision %d with this command:\n`%s`", lead, what, remedy.Revision, remedy.Command))
	}
	return problem.Next(err, "%s", strings.Join(texts, "\n"))
}

func (r *replay) command(remedy Remedy) string {
	words := []string{cmp.Or(r.Program, "etcd-drill")}
	if len(remedy.paths) == 0 {
		return words[0] + " restore " + shell.Path(remedy.Base)
	}
	words = append(words, "replay")
	for _, path := range remedy.paths {
		words = append(words, shell.Path(path))
	}
	for _, path := range remedy.ignore {
		words = append(words, "--ignore", shell.Path(path))
	}
	if len(r.Flags) > 0 {
		words = append(words, shell.Join(r.Flags...))
	}
	if r.IncludeUncommitted {
		words = append(words, "--include-uncommitted")
	}
	if remedy.hasHoles {
		words = append(words, "--allow-missing-keys")
	}
	if r.Force || remedy.needsForce {
		words = append(words, "--force")
	}
	if r.OptionalBackup && !remedy.needsBase {
		words = append(words, "--optional-backup")
	}
	if remedy.before > 0 {
		words = append(words, "--before-revision", strconv.FormatInt(remedy.before, 10))
	}
	return strings.Join(append(words, "--save", shell.Path(cmp.Or(r.Output, "recovered.db"))), " ")
}

// memberPaths returns the arguments without the backup.
func (r *replay) memberPaths() []string {
	if r.backup != "" {
		return r.Paths[1:]
	}
	return r.Paths
}

// remedyFor returns the command that saves what an attempt has reached, with the arguments that select its base.
func (r *replay) remedyFor(a attempt) Remedy {
	remedy := Remedy{Base: a.base.name, Revision: a.revision, paths: r.Paths, ignore: slices.Clone(r.Ignore), before: r.Before}
	if remedy.hasHoles = len(a.base.holes) > 0; remedy.hasHoles {
		remedy.condition = "you accept that " + holes.Describe(a.base.holes)
	}
	if !a.hasReached(r.Before) {
		remedy.before = 0
		if a.stop != nil || r.Before > 0 {
			remedy.before = a.revision + 1
		}
	}
	if r.backup == "" || a.base.isBackup {
		return remedy
	}
	// Without the backup, an archive in the first place would be taken for one.
	if _, isMember := memberfiles.Locate(r.Paths[1]); isMember || len(r.Paths) == 2 {
		remedy.paths = r.memberPaths()
		remedy.ignore = slices.DeleteFunc(remedy.ignore, func(name string) bool { return !r.isMemberDatabase(name) })
	} else if !r.ignores(r.backup) {
		remedy.ignore = append(remedy.ignore, r.backup)
	}
	return remedy
}

func (r *replay) isMemberDatabase(name string) bool {
	return slices.ContainsFunc(r.databases, func(b *base) bool { return Options{Ignore: []string{name}}.ignores(b.name) })
}

// remediesFor tries a plan, so that the commands that it returns are known to work.
func (r *replay) remediesFor(ctx context.Context, p plan) ([]Remedy, error) {
	a, err := r.try(ctx, p, r.witnesses(), false)
	if err != nil {
		return nil, err
	}
	return r.sides(ctx, a)
}

// sides returns the command that saves what an attempt has reached. If witnesses differ from it, either side may be the corrupt one, so
// there is also a command that starts from each of them.
func (r *replay) sides(ctx context.Context, a attempt) ([]Remedy, error) {
	remedies := []Remedy{r.remedyFor(a)}
	differing := a.differing()
	for _, t := range differing {
		w := t.witness
		remedies[0].condition = english.PluralWord(len(differing),
			"the database that differs is corrupt", "the databases that differ are corrupt")
		remedies[0].ignore = append(remedies[0].ignore, w.name)
		remedy := Remedy{Base: w.name, Revision: w.source.RestorePoint}
		if p := planFor(w, r.sources, r.Before); p.refusal == nil {
			tried, err := r.try(ctx, p, nil, false)
			if err != nil {
				return nil, err
			}
			remedy = r.remedyFor(tried)
			remedy.paths = append([]string{w.argument}, r.usablePaths()...)
			remedy.needsBase = true
			if remedy.needsForce, err = r.isObjectedTo(ctx, p); err != nil {
				return nil, err
			}
			remedy.ignore = nil
			for _, other := range witnessesFor(w, r.databases) {
				remedy.ignore = append(remedy.ignore, other.name)
			}
			for _, older := range r.databases {
				if r.ignores(older.name) && !slices.Contains(remedy.ignore, older.name) {
					remedy.ignore = append(remedy.ignore, older.name)
				}
			}
		} else {
			remedy.Base = w.argument
		}
		remedy.condition = shell.Path(w.name) + " is intact"
		remedies = append(remedies, remedy)
	}
	return remedies, nil
}

// refuse returns the error for sources that the WALs do not continue, with the command that recovers the most from the members' files.
func (r *replay) refuse(ctx context.Context, c choice, result *Result) (err error) {
	var remedies []Remedy
	if usable := r.witnesses(); c.other != nil {
		remedies, err = r.remediesFor(ctx, *c.other)
	} else if len(usable) > 0 && r.Before == 0 {
		newest := slices.MaxFunc(usable, func(a, b *base) int { return cmp.Compare(a.source.RestorePoint, b.source.RestorePoint) })
		remedies = []Remedy{{Base: newest.argument, Revision: newest.source.RestorePoint}}
	}
	if len(remedies) == 1 {
		remedies[0] = remedies[0].onlyIf("the members' files are from the right cluster")
	}
	return errors.Join(r.withRemedies(c.chosen.refusal, result, remedies...), err)
}

// fail returns the error for an attempt that differs from a witness or falls short of the target, with the commands that work instead.
func (r *replay) fail(ctx context.Context, a attempt, other *plan, result *Result) error {
	reason := cmp.Or(a.differenceError(r.Etcd), a.stop, ErrShort)
	if result.InDoubt > 0 && !result.IncludesDoubtful && errors.Is(reason, ErrShort) {
		reason = fmt.Errorf("%w. --include-uncommitted would apply %s", reason, english.Plural(result.InDoubt, "more entry", "more entries"))
	}
	var remedies []Remedy
	var err error
	isSurpassed := other != nil && other.reach() > a.reach() && len(other.base.holes) == 0
	if !isSurpassed || a.hasReached(r.Before) {
		if remedies, err = r.sides(ctx, a); err != nil {
			return errors.Join(reason, err)
		}
	}
	if other == nil || a.hasReached(r.Before) {
		return r.withRemedies(reason, result, remedies...)
	}
	more, err := r.remediesFor(ctx, *other)
	if len(remedies) > 0 && len(more) == 1 {
		more[0] = more[0].onlyIf("the members' files are newer than the backup")
	} else if other.reach() > a.reach() {
		reason = fmt.Errorf("%w.\nThe members' own files reach farther than %s", reason, shell.Path(a.base.name))
	}
	return errors.Join(r.withRemedies(reason, result, append(remedies, more...)...), err)
}

// differenceError returns an error wrapping ErrDiffers if a witness differs from the attempt.
func (a attempt) differenceError(etcd Etcd) error {
	var differences []string
	for _, t := range a.differing() {
		differences = append(differences, fmt.Sprintf("%s (%s)", shell.Path(t.witness.name), t.difference))
	}
	if len(differences) == 0 {
		return nil
	}
	cause := "Either side may be corrupt, or from a different history"
	var remedy string
	if a.otherVersion != "" {
		cause += fmt.Sprintf(". etcd %s may also have applied an entry differently than the cluster's etcd %s did", etcd.Version, a.otherVersion)
		remedy = "To rule that out, add --etcd with the path of the cluster's own etcd"
	}
	return problem.Next(fmt.Errorf("%w from %s. %s", ErrDiffers, english.WordSeries(differences, "and"), cause), "%s", remedy)
}
