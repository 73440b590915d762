package scenario

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The options of the steps that have a long form.
const (
	optionName    = "name"
	optionFrom    = "from"
	optionMembers = "members"
	optionBump    = "bump"
	optionMethod  = "method"
	optionBackup  = "backup"
	optionDuring  = "during"
)

// optionsOf returns the options of a step's long form, or nil if it has none. The first is required, and is the value of the short form.
func optionsOf(verb Verb) []string {
	return map[Verb][]string{
		Inject:  {optionMembers, optionDuring},
		Backup:  {optionName, optionFrom},
		CopyDB:  {optionName, optionFrom},
		Restore: {optionName, optionMembers, optionBump},
		Recover: {optionMethod, optionBackup, optionMembers, optionBump, optionFrom},
	}[verb]
}

// stepParser parses the steps of a scenario with the given zones.
type stepParser struct{ zones []string }

func parseSteps(node *yaml.Node, zones []Zone) (steps []Step, err error) {
	switch {
	case node == nil:
		return nil, &Error{Text: "the key steps is missing. A scenario needs at least one step"}
	case node.Kind != yaml.SequenceNode || len(node.Content) == 0:
		return nil, errorAt(node, "steps must be a list with at least one step, such as \"- kill: leader\"")
	case len(node.Content) > MaxSteps:
		return nil, errorAt(node.Content[MaxSteps], "a scenario can have at most %d steps", MaxSteps)
	}
	var parser stepParser
	for _, zone := range zones {
		parser.zones = append(parser.zones, zone.Name)
	}
	for _, item := range node.Content {
		step, err := parser.step(followAlias(item))
		if err != nil {
			return nil, err
		}
		steps = append(steps, step)
	}
	return steps, nil
}

// ParseStep reads a single step, without the dash and without a line.
func ParseStep(text string) (Step, error) {
	var step Step
	node, err := decode(text)
	if err == nil {
		step, err = stepParser{}.step(node)
	}
	var mistake *Error
	if errors.As(err, &mistake) {
		mistake.Line = 0
	}
	step.Line = 0
	return step, err
}

// step parses "KEYWORD: VALUE", or a keyword alone.
func (p stepParser) step(node *yaml.Node) (Step, error) {
	keyword := node.Value
	value := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Line: node.Line}
	switch {
	case node.Kind == yaml.MappingNode && len(node.Content) == 2:
		keyword = node.Content[0].Value
		value = followAlias(node.Content[1])
	case node.Kind == yaml.MappingNode && len(node.Content) > 2:
		return Step{}, errorAt(node.Content[2], "%q follows %q in the same step. Start each step with a dash, and put a step's options "+
			"in braces, as in \"- backup: {name: nightly, from: m1}\"", node.Content[2].Value, node.Content[0].Value)
	case node.Kind != yaml.ScalarNode || isNull(node):
		return Step{}, errorAt(node, "a step must have the form \"- kill: leader\"")
	}
	if !slices.Contains(keywords(), keyword) {
		return Step{}, errorAt(node, "unknown step %q. %s", keyword, suggestStep(keyword))
	}
	step := Step{Line: node.Line, Verb: Verb(keyword)}
	if fault, err := faults.Parse(keyword, faults.All); err == nil && step.Verb != Partition {
		step.Verb = Inject
		step.Fault = fault
	}
	return step, p.value(&step, value)
}

func suggestStep(given string) string {
	if i := strings.IndexAny(given, " :"); i > 0 && slices.Contains(keywords(), given[:i]) {
		return "Did you mean \"" + given[:i] + ": " + strings.TrimLeft(given[i:], " :") + "\"?"
	}
	synonyms := map[string]Verb{"start": Heal, "restart": Heal, "resume": Heal, "sleep": Wait, "snapshot": Backup, "defrag": Defragment}
	if verb, found := synonyms[given]; found {
		return "Did you mean " + string(verb) + "?"
	}
	if given == optionDuring {
		return "It is an option of a fault, as in \"- kill: {members: leader, during: compaction}\""
	}
	if slices.Contains(Requests(), given) {
		return "Did you mean \"request: " + given + "\"?"
	}
	if slices.Contains(methods(), given) {
		return "Did you mean \"recover: " + given + "\"?"
	}
	return suggest(given, keywords())
}

// value parses what follows the step's keyword.
func (p stepParser) value(step *Step, node *yaml.Node) (err error) {
	what := step.Keyword()
	switch step.Verb {
	case Compact:
		if !isNull(node) {
			return errorAt(node, "compact takes no value")
		}
	case Writes:
		step.Writes, err = writes(node)
	case Request:
		step.Request, err = choice(node, "request", Requests())
	case Etcdutl:
		step.Tool, err = choice(node, "etcdutl command", Tools())
	case Wait:
		step.Wait, err = duration(node)
	case App:
		step.Call, err = call(node)
	case Expect:
		var expected string
		expected, err = choice(node, "expectation", []string{expectQuorum, expectNoQuorum})
		step.Quorum = expected == expectQuorum
	case Add:
		name, err := scalar(node, what)
		if err == nil && !memberName.MatchString(name) {
			err = errorAt(node, "%q cannot be the name of a member. Use a name from m1 to m99", name)
		}
		step.Target = Target{name}
		return err
	case Inject, Backup, CopyDB, Restore, Recover:
		return p.options(step, node)
	default:
		step.Target, err = p.target(node, what)
	}
	return err
}

// options parses the short or the long form of a step that has options.
func (p stepParser) options(step *Step, node *yaml.Node) (err error) {
	valid := optionsOf(step.Verb)
	fields := map[string]*yaml.Node{valid[0]: node}
	if node.Kind == yaml.MappingNode {
		if fields, err = fieldsOf(node, "option", valid); err != nil {
			return err
		}
	}
	if fields[valid[0]] == nil {
		return errorAt(node, "%s needs the option %s", step.Keyword(), valid[0])
	}
	for _, option := range valid {
		if value := fields[option]; value != nil {
			if err := p.option(step, option, value); err != nil {
				return err
			}
		}
	}
	return nil
}

// option parses one option. The method of a Recover step has been parsed before its other options.
func (p stepParser) option(step *Step, option string, node *yaml.Node) (err error) {
	if step.Verb == Recover && option != optionMethod {
		applies := option == optionFrom && step.Method == recovery.RouteForce || option != optionFrom && step.Restores()
		if !applies {
			return errorAt(node, "the recovery method %s does not have the option %s", step.Method, option)
		}
	}
	switch option {
	case optionName, optionBackup:
		step.Backup, err = scalar(node, string(step.Verb))
		if err == nil && !plainName.MatchString(step.Backup) {
			err = errorAt(node, "%q cannot be the name of a backup. Use a word such as nightly or before-upgrade", step.Backup)
		}
	case optionFrom, optionMembers:
		if step.Verb == Inject {
			option = step.Keyword()
		}
		step.Target, err = p.target(node, option)
	case optionDuring:
		if slices.Contains(Requests(), node.Value) && !slices.Contains(Moments(), node.Value) {
			return errorAt(node, "a fault cannot interrupt the request %s. Send it in a step of its own before the fault", node.Value)
		}
		step.During, err = choice(node, "operation", Moments())
	case optionMethod:
		if slices.Contains([]string{"snapshot", "snapshot-before", "db", "restore"}, node.Value) {
			return errorAt(node, "to recover from a backup, use the step backup or copy-db, and then the step restore")
		}
		var method string
		method, err = choice(node, "recovery method", methods())
		step.Method = recovery.Route(method)
	case optionBump:
		bump, err := number(node, option, math.MaxInt64)
		if err != nil {
			return err
		}
		step.Bump = uint64(bump)
		if err := recovery.CheckBump(step.Bump); err != nil {
			return errorAt(node, "%v", err)
		}
	}
	return err
}

func (p stepParser) target(node *yaml.Node, what string) (Target, error) {
	if isNull(node) {
		return nil, errorAt(node, "%s needs a target, such as m1, leader or all", what)
	}
	target, err := words(node, "the target of "+what)
	if err != nil {
		return nil, err
	}
	valid := slices.Concat(targetWords(), p.zones)
	for i, word := range target {
		if slices.Contains(valid, word) && !isAmount(word) { // a zone can have a name such as 1e3
			continue
		}
		word = inDecimal(word)
		target[i] = word
		n, notNumber := strconv.Atoi(word)
		switch {
		case isAmount(word) && len(target) > 1:
			return nil, errorAt(node, "%s cannot be part of a list. List members, zones, leader or follower", word)
		case notNumber == nil && (n < 1 || n > harness.MaxMembers):
			return nil, errorAt(node, "invalid number of members %s: must be from 1 to %d", word, harness.MaxMembers)
		case notNumber != nil && !memberName.MatchString(word) && !slices.Contains(valid, word):
			return nil, errorAt(node, "unknown target %q. %s", word, suggestTarget(word, valid))
		}
	}
	return target, nil
}

func suggestTarget(given string, valid []string) string {
	if lower := strings.ToLower(given); memberName.MatchString(lower) {
		return "Did you mean " + lower + "?"
	}
	text := suggest(given, valid)
	if !strings.HasSuffix(text, "?") {
		text += ", a member such as m1, or a number"
	}
	return text
}

func choice(node *yaml.Node, what string, valid []string) (string, error) {
	text, err := scalar(node, "the "+what)
	if err == nil && !slices.Contains(valid, text) {
		err = errorAt(node, "unknown %s %q. %s", what, text, suggest(text, valid))
	}
	return text, err
}

// call returns the argument for the application's script. A script ignores an argument that it does not know, so a typo would go unnoticed.
func call(node *yaml.Node) (string, error) {
	word, err := scalar(node, string(App))
	usual := []string{"change", "check", "outage"}
	switch hint := suggest(word, usual); {
	case err != nil || slices.Contains(usual, word):
		return word, err
	case word == "start" || word == "stop":
		return "", errorAt(node, "the script is called with %s once in every run. Give your own step a different name", word)
	case !plainName.MatchString(word) || strings.EqualFold(word, "null"):
		return "", errorAt(node, "app takes one word, such as change or check, with which it calls the script")
	case strings.HasSuffix(hint, "?"):
		return "", errorAt(node, "the script's step %q looks like a typo. %s", word, hint)
	}
	return word, nil
}

// writes returns the number of writes to wait for, or 0 for a pause.
func writes(node *yaml.Node) (int64, error) {
	if node.Value == pauseWrites {
		return 0, nil
	}
	n, err := number(node, "number of writes", maxWrites)
	if err != nil {
		err = errorAt(node, "writes takes a whole number from 1 to %d, or %s. A number also resumes the writers", maxWrites, pauseWrites)
	}
	return n, err
}

func duration(node *yaml.Node) (time.Duration, error) {
	text, err := scalar(node, string(Wait))
	if err != nil {
		return 0, err
	}
	length, err := time.ParseDuration(text)
	if err != nil || length <= 0 || length > maxWait {
		return 0, errorAt(node, "invalid wait %q: must be a duration with a unit, such as 10s, and at most 1h", text)
	}
	return length, nil
}
