package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

var update = flag.Bool("update", false, "regenerate docs/cli.md")

const (
	referencePath    = "../../docs/cli.md"
	referenceCommand = "go test ./cmd/etcd-drill -run TestCLIReference -update"
)

// referenceValues is the part of the page that is not generated. It uses ~ for backticks, which a raw string cannot contain.
const referenceValues = `## Values

| Value | Accepted forms |
|---|---|
| ~DURATION~ | As in Go or Prometheus: ~90s~, ~1.5h~, ~1h30m~, ~7d~, ~1d12h~, ~2w~. A unit is required. |
| ~SIZE~ | ~4096~, ~500M~, ~10Gi~, ~10GiB~. All units are powers of 1024, except in ~--volume-size~, which is a Kubernetes quantity. |
| Client URLs | ~https://10.0.0.1:2379~ or ~10.0.0.1:2379~, separated by commas. |

As in etcdctl, an endpoint without a scheme uses HTTPS if a CA or client certificate is set, and HTTP otherwise. If a file has the
same name as the endpoint, ~check~ reads the file. Peer URLs always need a scheme.

A variable in brackets, such as ~[$ETCD_DRILL_ETCD]~, sets the flag's default. If you repeat a flag that takes one value, the last value
is used, with a warning.

## Output

Results go to standard output, and progress and errors to standard error. An error states the problem, with the remedy on the next line.
On a terminal, text is wrapped to its width; paths, URLs and commands are never split. Output to a pipe or a file is not wrapped. Set
~NO_COLOR~ to disable color.
`

func TestCLIReference(t *testing.T) {
	t.Parallel()
	want := reference(newRoot(new(process)))
	if *update {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(referencePath); err != nil || string(got) != want {
		t.Errorf("docs/cli.md is missing or does not match the commands. To regenerate it, run:\n%s", referenceCommand)
	}
}

// reference returns the content of docs/cli.md.
func reference(root *cobra.Command) string {
	var page strings.Builder
	fmt.Fprintf(&page, "# Command-line reference\n\n<!-- Generated from the commands. To update this page, run: %s -->\n\n", referenceCommand)
	fmt.Fprintf(&page, "%s\n\n| Command | Description |\n|---|---|\n", markdown(root.Long))
	for _, cmd := range documentedCommands(root) {
		name := strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")
		fmt.Fprintf(&page, "| [`%s`](#%s) | %s |\n", name, strings.ReplaceAll(name, " ", "-"), tableCell(cmd.Short))
	}
	fmt.Fprintf(&page, "\n## Exit codes\n\n```text\n%s\n```\n\n%s", unindent(exitCodesHelp), strings.ReplaceAll(referenceValues, "~", "`"))
	for _, cmd := range documentedCommands(root) {
		fmt.Fprintf(&page, "\n## %s\n\n", strings.TrimPrefix(cmd.CommandPath(), root.Name()+" "))
		fmt.Fprintf(&page, "```text\nUsage: %s\n```\n\n%s\n", cmd.UseLine(), markdown(commandDescription(cmd)))
		if cmd.Example != "" {
			fmt.Fprintf(&page, "\n```sh\n%s\n```\n", unindent(cmd.Example))
		}
		for _, group := range flagGroups(cmd, true) {
			fmt.Fprintf(&page, "\n| %s | Description |\n|---|---|\n", group.title)
			for _, f := range group.flags {
				fmt.Fprintf(&page, "| `%s` | %s |\n", flagSyntax(f), tableCell(flagDescription(f)))
			}
		}
	}
	return page.String()
}

func unindent(text string) string { return regexp.MustCompile(`(?m)^  `).ReplaceAllString(text, "") }

func tableCell(text string) string { return strings.ReplaceAll(inline(sentence(text)), "|", `\|`) }

// markdown converts a command's description. A paragraph with indented lines keeps its layout.
func markdown(text string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, paragraph := range paragraphs {
		if strings.Contains("\n"+paragraph, "\n  ") {
			paragraphs[i] = "```text\n" + paragraph + "\n```"
		} else {
			paragraphs[i] = inline(paragraph)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// inline formats quoted commands, flags and variables as code, and turns references to pages into links.
func inline(text string) string {
	text = regexp.MustCompile(`"(restore|observe|etcd-drill)( [a-z -]+)?"`).ReplaceAllStringFunc(text, func(command string) string {
		return "`" + strings.ReplaceAll(strings.Trim(command, `"`), " ", "\x00") + "`" // hide the flags from the next expression
	})
	code := regexp.MustCompile(`(^|[\s(])(--runtime kube|--fault lose-node|--[a-z][a-z-]*|\[\$[A-Z_]+\]|\$[A-Z_]+|[A-Z]+_\*)`)
	text = code.ReplaceAllString(text, "$1`$2`")
	text = strings.ReplaceAll(text, "\x00", " ")
	return regexp.MustCompile(`docs/([a-z/-]+\.md)`).ReplaceAllString(text, "[$1]($1)")
}

func TestEveryFlagHasATopicAndAPlaceholder(t *testing.T) {
	t.Parallel()
	for _, cmd := range newRoot(new(process)).Commands() {
		if !cmd.IsAvailableCommand() {
			continue
		}
		for _, group := range flagGroups(cmd, true) {
			for _, f := range group.flags {
				if syntax := flagSyntax(f); group.title == "Other flags" || strings.Contains(syntax, " VALUE") {
					t.Errorf("%s lists %q under %q; add it to flagTopics and placeholder", cmd.Name(), syntax, group.title)
				}
			}
		}
	}
}
