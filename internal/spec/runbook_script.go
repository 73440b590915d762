package spec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/restoreargs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// script returns the procedure as a bash script.
//
// The script is a here-document for a new bash process. When it is pasted, it therefore does not depend on the user's shell, options or
// aliases, and an error does not end the user's session. The braces make bash read all of it first, so a partial copy runs nothing.
func (p procedure) script() string {
	steps := p.steps()
	firstScripted := slices.IndexFunc(steps, func(s step) bool { return s.script != nil })
	lines := shell.Comment("Restores etcd from " + p.description() + ". Run this script with bash, or paste it into a shell, as root or " +
		"as the user that runs etcd. It stops at the first error and is safe to run again.")
	notes := p.notes()
	for _, step := range steps[:firstScripted] { // earlier steps are preconditions, which become part of the header comment
		notes = append(notes, step.Title)
	}
	for _, note := range notes {
		lines = slices.Concat(lines, []string{"#"}, shell.Comment(note))
	}
	lines = slices.Concat(lines, []string{"{", "set -euo pipefail"}, p.variables(), []string{""}, p.functions())
	var manual []string
	for i, step := range steps[firstScripted:] {
		title := slices.Concat([]string{""}, shell.Comment(fmt.Sprintf("%d. %s", i+1, step.Title)))
		if step.script != nil {
			lines = slices.Concat(lines, title, step.script)
			continue
		}
		manual = append(manual, title...)
		for _, command := range step.Commands {
			manual = append(manual, shell.Wrap(command)...)
		}
	}
	manual = slices.Insert(manual, 0, "", "# The script does not run the following steps. Run them yourself, in order.")
	lines = slices.Concat(lines, []string{""}, shell.HereDocument("cat", "END_OF_STEPS", manual), []string{"} </dev/null"})
	return strings.Join(shell.HereDocument("bash", "END_OF_RUNBOOK", lines), "\n") + "\n"
}

// variables returns the assignments that the templates rely on.
func (p procedure) variables() []string {
	lines := []string{"backup=" + shell.Path(p.source.Path), "checksum=" + p.source.SHA256}
	if distributionOf(p.source).OwnRestore {
		return lines
	}
	lines = append(lines,
		"data_dir="+shell.Path(p.DataDir),
		"staging="+shell.Path(p.stagingDir()),
		"old_data="+shell.Path(p.oldDataDir()),
		"drill="+shell.Path(p.Executable),
		"members=(",
	)
	for _, member := range p.plan.Members {
		lines = append(lines, "  "+shell.Quote(member.Name+"="+member.PeerURL))
	}
	return append(lines, ")")
}

// functions returns the shell functions that the templates rely on.
func (p procedure) functions() []string {
	lines := slices.Concat(templateLines("common.sh"), []string{""}, p.extractFunction())
	if distributionOf(p.source).OwnRestore {
		return lines
	}
	return slices.Concat(lines, []string{""}, templateLines("member.sh"))
}

// extractFunction returns the shell function that creates the file $backup if it is a copy.
func (p procedure) extractFunction() []string {
	if !p.needsCopy() {
		return []string{"extract_backup() { :; } # this backup does not need to be extracted"}
	}
	body := []string{`[[ ! -e $backup ]] || return 0`}
	if command := p.copyCommand(); command != "" {
		body = append(body, `scratch+=("$backup" "$backup.part")`)
		body = append(body, shell.Wrap(`(umask 077 && `+command+` >"$backup.part") ||`)...)
		location := `'the same path on this host,`
		if p.differsByHost {
			location = `"$PWD/$backup"',`
		}
		body = append(body, `  fail "Cannot extract the backup into $PWD. Check that the backup is at" \`,
			`    `+location+` and that this directory is writable.'`)
		body = append(body, `mv "$backup.part" "$backup"`)
	} else {
		body = append(body, shell.Wrap(`fail 'Extract' `+shell.Quote(shell.Path(p.chosenFile()))+` "to $backup yourself."`)...)
	}
	return slices.Concat([]string{"extract_backup() {"}, indent("  ", body), []string{"}"})
}

// restoreLocal returns the script's command that restores this host's member into the staging directory.
func (p procedure) restoreLocal() []string {
	groups := restoreargs.Member{
		Backup:         `"$backup"`,
		Name:           `"$member"`,
		InitialCluster: `"$(IFS=, && echo "${members[*]}")"`,
		Token:          string(p.token),
		PeerURLs:       `"$peer_url"`,
		DataDir:        `"$staging.part"`,
		SkipHashCheck:  p.plan.SkipHashCheck,
		Bump:           p.plan.BumpRevision,
	}.Groups()
	var lines []string
	for _, group := range groups {
		lines = append(lines, strings.Join(group, " "))
	}
	return strings.Split(p.plan.Tool()+" "+strings.Join(lines, " \\\n  "), "\n")
}
