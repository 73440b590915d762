package scenario

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// String returns the step as it is written in a file, without the dash. It uses the short form if that is enough.
func (s Step) String() string {
	var short string
	var long []string
	for i, f := range kindOf(s.Verb).fields {
		value := f.format(s)
		if i == 0 {
			short = value
		}
		if i == 0 || value != "" {
			long = append(long, f.option+": "+value)
		}
	}
	if len(long) > 1 {
		return withValue(s.Keyword(), "{"+strings.Join(long, ", ")+"}")
	}
	return withValue(s.Keyword(), short)
}

// withValue returns a step's text. The value may be empty.
func withValue(keyword, value string) string {
	if value == "" {
		return keyword
	}
	return keyword + ": " + value
}

// String returns the scenario as a file. An etcd flag that a file cannot set becomes a comment.
func (s Scenario) String() string {
	var text strings.Builder
	if s.Name != "" {
		fmt.Fprintf(&text, "name: %q\n", s.Name) // YAML has all of Go's escape sequences
	}
	var etcdSettings []string
	for _, setting := range s.Settings {
		switch {
		case setting.Flag != "etcd-flag":
			fmt.Fprintf(&text, "%s: %s\n", setting.Flag, setting.Value)
		case IsAllowedEtcdFlag(setting.Value):
			etcdSettings = append(etcdSettings, setting.Value)
		default:
			fmt.Fprintf(&text, "# Run with --etcd-flag %s\n", shell.Quote(setting.Value))
		}
	}
	if etcdSettings != nil {
		fmt.Fprintf(&text, "etcd-flag: [%s]\n", strings.Join(etcdSettings, ", "))
	}
	if s.Zones != nil {
		text.WriteString("zones:\n")
	}
	for _, zone := range s.Zones {
		fmt.Fprintf(&text, "  %s: [%s]\n", zone.Name, strings.Join(zone.Members, ", "))
	}
	text.WriteString("steps:\n")
	for _, step := range s.Steps {
		fmt.Fprintf(&text, "  - %s\n", step)
	}
	return text.String()
}
