package scenario

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// String returns the step as it is written in a file, without the dash.
func (s Step) String() string {
	value := s.Target.String()
	switch s.Verb {
	case Compact:
		return s.Keyword()
	case Writes:
		if value = pauseWrites; s.Writes > 0 {
			value = strconv.FormatInt(s.Writes, 10)
		}
	case Inject:
		if s.During != "" {
			value = fmt.Sprintf("{%s: %s, %s: %s}", optionMembers, value, optionDuring, s.During)
		}
	case Request:
		value = s.Request
	case Etcdutl:
		value = s.Tool
	case App:
		value = s.Call
	case Wait:
		value = s.Wait.String()
	case Expect:
		if value = expectNoQuorum; s.Quorum {
			value = expectQuorum
		}
	case Backup, CopyDB, Restore, Recover:
		value = s.options()
	}
	return s.Keyword() + ": " + value
}

// options returns the value of a step that has options, in the short form if that is enough.
func (s Step) options() string {
	first := s.Backup
	if strings.EqualFold(first, "null") {
		first = strconv.Quote(first)
	}
	var others []string
	if s.Verb == Recover {
		if s.Backup != "" {
			others = append(others, optionBackup+": "+first)
		}
		first = string(s.Method)
	}
	switch {
	case s.Target == nil:
	case s.Verb == Backup || s.Verb == CopyDB || s.Method == recovery.RouteForce:
		others = append(others, optionFrom+": "+s.Target.String())
	default:
		others = append(others, optionMembers+": "+s.Target.String())
	}
	if s.Bump > 0 {
		others = append(others, fmt.Sprintf("%s: %d", optionBump, s.Bump))
	}
	if others == nil {
		return first
	}
	return fmt.Sprintf("{%s: %s, %s}", optionsOf(s.Verb)[0], first, strings.Join(others, ", "))
}

// String returns the scenario as a file.
func (s Scenario) String() string {
	var text strings.Builder
	if s.Name != "" {
		fmt.Fprintf(&text, "name: %q\n", s.Name) // YAML has all of Go's escape sequences
	}
	var etcdSettings []string
	for _, setting := range s.Settings {
		if setting.Flag == "etcd-flag" {
			etcdSettings = append(etcdSettings, setting.Value)
		} else {
			fmt.Fprintf(&text, "%s: %s\n", setting.Flag, setting.Value)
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
