package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// newManPages returns the hidden command with which packaging/stage generates the man pages from the command definitions.
func newManPages() *cobra.Command {
	return &cobra.Command{
		Use:    "__man DIR",
		Hidden: true,
		Args:   oneArg,
		RunE:   func(cmd *cobra.Command, args []string) error { return writeManPages(args[0], cmd.Root()) },
	}
}

// writeManPages writes one page for root and one for each documented command to an existing directory.
func writeManPages(dir string, root *cobra.Command) error {
	for _, cmd := range append(documentedCommands(root), root) {
		if err := os.WriteFile(filepath.Join(dir, manName(cmd)+".1"), []byte(manPage(cmd)), 0o644); err != nil {
			return fmt.Errorf("write man page: %w", err)
		}
	}
	return nil
}

func manName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// manPage returns a command's page in the format of man(7).
func manPage(cmd *cobra.Command) string {
	var page strings.Builder
	name := roffEscape(manName(cmd))
	// Hyphenation and justification are turned off, because they distort flags and paths.
	fmt.Fprintf(&page, ".TH %s 1 \"\" etcd-drill \"User Commands\"\n.nh\n.ad l\n", strings.ToUpper(name))
	summary := cmp.Or(cmd.Short, "test etcd backups and rehearse disaster recovery") // the root command has no summary
	fmt.Fprintf(&page, ".SH NAME\n%s \\- %s\n", name, roffEscape(summary))
	synopsis := cmd.UseLine()
	if !cmd.HasParent() {
		synopsis = cmd.Name() + " COMMAND [flags]"
	}
	fmt.Fprintf(&page, ".SH SYNOPSIS\n%s\n", roffEscape(synopsis))
	fmt.Fprintf(&page, ".SH DESCRIPTION\n%s", roffParagraphs(commandDescription(cmd)))
	if cmd.HasAvailableSubCommands() {
		page.WriteString(".SH COMMANDS\n")
		for _, sub := range documentedCommands(cmd.Root()) {
			if sub.Parent() == cmd {
				fmt.Fprintf(&page, ".TP\n.BR %s (1)\n%s\n", roffEscape(manName(sub)), roffEscape(sub.Short))
			}
		}
	}
	if options := roffOptions(cmd); options != "" {
		page.WriteString(".SH OPTIONS\n" + options)
	}
	if cmd.Example != "" {
		fmt.Fprintf(&page, ".SH EXAMPLES\n.nf\n%s\n.fi\n", roffEscape(cmd.Example))
	}
	if cmd.HasParent() {
		fmt.Fprintf(&page, ".SH SEE ALSO\n.BR %s (1)\n", roffEscape(manName(cmd.Parent())))
	} else {
		fmt.Fprintf(&page, ".SH EXIT STATUS\n%s", roffParagraphs(exitCodesHelp))
	}
	return page.String()
}

// roffOptions lists the flags by topic, including those that only --help-all shows.
func roffOptions(cmd *cobra.Command) string {
	var list strings.Builder
	groups := flagGroups(cmd, true)
	for _, group := range groups {
		if len(groups) > 1 {
			fmt.Fprintf(&list, ".SS %s\n", roffEscape(group.title))
		}
		for _, flag := range group.flags {
			fmt.Fprintf(&list, ".TP\n\\fB%s\\fR\n%s\n", roffEscape(flagSyntax(flag)), roffEscape(flagDescription(flag)))
		}
	}
	return list.String()
}

// roffParagraphs formats help text. A paragraph with an indented line, such as a table or a command, keeps its layout.
func roffParagraphs(text string) string {
	var out strings.Builder
	for paragraph := range strings.SplitSeq(strings.Trim(text, "\n"), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n ") {
			fmt.Fprintf(&out, ".PP\n.nf\n%s\n.fi\n", roffEscape(paragraph))
		} else {
			fmt.Fprintf(&out, ".PP\n%s\n", roffEscape(paragraph))
		}
	}
	return out.String()
}

// roffEscape keeps roff from interpreting text as requests, and from replacing characters that a shell needs with typographic ones.
func roffEscape(text string) string {
	escaped := strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`).Replace(text)
	// A line that starts with a period is a request, unless the zero-width \& precedes it. The temporary newline covers the first line.
	return strings.ReplaceAll("\n"+escaped, "\n.", "\n\\&.")[1:]
}
