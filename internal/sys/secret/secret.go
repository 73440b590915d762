// Package secret masks the values of variables and flags with secret-like names, and passwords in URLs. Users upload run directories, and
// CI systems publish what is printed.
package secret

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Placeholder replaces a secret.
const Placeholder = "[secret]"

const (
	// minBytes is the length of the shortest value that is masked where it appears without its name.
	minBytes = 4
	// wordBytes is the length below which such a value is masked only as a whole word, because other words may contain it by chance.
	wordBytes = 8
	// maxValues limits the values that a Masker learns from one Output.
	maxValues = 100
	// argument matches a word of a shell or a JSON string.
	argument = `((?:'[^'\n]*'|\\')+|"[^"\n]*"|[^\s'"]\S*)`
)

var (
	// secretName matches a name whose words are in lower case and separated by underscores. "key" alone usually means a key in etcd.
	secretName = regexp.MustCompile(`secret|passw|passphrase|token|credential|(api|access|private|account)key|connection_?string|` +
		`(^|_)(pass|pw|creds|sas|pat|sig|signature)(_|$)|sshpass|._(key|pwd|auth)$`)
	// publicName matches the names that only describe a secret, and etcd's tokens that are not secret.
	publicName = regexp.MustCompile(`_(file|path|dir|name|stdin|ttl)$|(cluster|^drill)_token$|^(drill|etcdctl)_key$`)
	wordStart  = regexp.MustCompile(`([a-z0-9])([A-Z])`)

	// named matches a name up to its value: NAME=, --name=, "name": and --name followed by a space.
	named = regexp.MustCompile(`([\w.-]+)=|"([\w.-]+)": ?|(?:^|\s)(--?[a-zA-Z][\w.-]*)[ \t]+`)
	value = regexp.MustCompile(`^` + argument)
	// embedded matches a password in a URL, in a login of the form USER:PASSWORD, and in an HTTP header. One of its groups is the password.
	// A URL's password may have slashes, unless it would start with a port.
	embedded = regexp.MustCompile(`://[^\s/:@]*:([^\s/]+)@|://[^\s/:@\[]*:((?:\d?[^\s\d"]|\d+[a-zA-Z+])[^\s@"]*)@|` +
		`(?:(?:^|\s)(?:--user|-u)[= ]|_USER=)['"]?[\w.@-]+:([^\s'"]+)|` +
		`(?i:authorization: *(?:bearer|basic|token) +|x-[\w-]*(?:token|key): *)([^\s'"]+)`)
	// harmless matches the values of switches, those of etcd's --auth-token, and references to a secret.
	harmless = regexp.MustCompile(`^(?i:|true|false|yes|no|none|null|simple|jwt,.*|\d{1,5}|\$\{?\w+\}?|\[secret\]\S*)$`)
)

// isSecretName reports whether the name of a variable or a flag suggests that its value is secret.
func isSecretName(name string) bool {
	name = strings.ToLower(wordStart.ReplaceAllString(strings.TrimLeft(name, "-"), "${1}_$2"))
	name = strings.NewReplacer("-", "_", ".", "_").Replace(name)
	return secretName.MatchString(name) && !publicName.MatchString(name)
}

// isSecretValue reports whether the value of a secret-like name can be a secret, rather than the file that holds it.
func isSecretValue(text string) bool { return !isFile(text) && !harmless.MatchString(text) }

// isFile reports whether text is the path of an existing file, with a directory.
func isFile(text string) bool {
	if !strings.Contains(text, "/") {
		return false
	}
	_, err := os.Stat(text)
	return err == nil
}

// Masker masks the secrets of one run. It remembers those that it has seen with their names, so that what one program has revealed is also
// masked in the text of another. The zero value is ready for use, and safe for concurrent use.
type Masker struct {
	mu     sync.RWMutex
	values []string // the longest first
}

// Learn adds the secrets of a command, and returns m. env has entries of the form NAME=VALUE. known lists further secrets.
func (m *Masker) Learn(env, argv []string, known ...string) *Masker {
	for _, text := range known {
		m.add(text)
	}
	words := slices.Concat(env, argv)
	for i, word := range words {
		name, text, isAssignment := strings.Cut(word, "=")
		if !isAssignment && strings.HasPrefix(word, "-") && i+1 < len(words) && !strings.HasPrefix(words[i+1], "-") {
			text = words[i+1]
		}
		if isSecretName(name) && isSecretValue(text) {
			m.add(text)
		}
		for _, at := range find(name + "=" + text) {
			m.add((name + "=" + text)[at[0]:at[1]])
		}
	}
	return m
}

// add adds each line of a secret, also as `set -x` quotes it.
func (m *Masker) add(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if len(line) < minBytes {
			continue
		}
		asPattern := `\` + strings.Join(strings.Split(line, ""), `\`) // bash prints the right side of [[ A == "B" ]] like this
		for _, form := range []string{line, strings.ReplaceAll(line, "'", `'\''`), asPattern} {
			if !slices.Contains(m.values, form) {
				m.values = append(m.values, form)
			}
		}
	}
	slices.SortStableFunc(m.values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
}

// Longest returns the length of the longest secret. Text that is cut off can end in part of one, which Mask does not recognize.
func (m *Masker) Longest() int {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if len(m.values) == 0 {
		return 0
	}
	return len(m.values[0])
}

// Mask replaces the secrets in text with Placeholder.
func (m *Masker) Mask(text string) string {
	output := m.NewOutput()
	var masked strings.Builder
	for line := range strings.Lines(text) {
		masked.WriteString(output.Mask(line))
	}
	return m.maskValues(masked.String()) // a later line may have revealed a secret
}

func (m *Masker) maskValues(text string) string {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, secret := range m.values {
		switch {
		case !strings.Contains(text, secret) || strings.Contains(Placeholder, secret):
		case len(secret) >= wordBytes:
			text = strings.ReplaceAll(text, secret, Placeholder)
		default:
			text = regexp.MustCompile(`(^|\W)`+regexp.QuoteMeta(secret)+`($|\W)`).ReplaceAllString(text, "${1}"+Placeholder+"$2")
		}
	}
	return text
}

// Mask masks the secrets that a command line or a message reveals by itself.
func Mask(text string) string { return new(Masker).Mask(text) }

// find returns the start and the end of each secret in text that its context gives away, in order.
func find(text string) (found [][2]int) {
	add := func(start, end int) {
		if isSecretValue(text[start:end]) {
			found = append(found, [2]int{start, end})
		}
	}
	for _, at := range embedded.FindAllStringSubmatchIndex(text, -1) {
		add(group(at))
	}
	for next := 0; ; {
		at := named.FindStringSubmatchIndex(text[next:])
		if at == nil {
			break
		}
		start, end := group(at)
		name := text[next+start : next+end]
		isAssignment, isSeparate := at[2] >= 0, at[6] >= 0
		next += at[1]
		if !isSecretName(name) {
			continue
		}
		switch word := value.FindString(text[next:]); {
		case isAssignment && traced.MatchString(text[:next]) && !isQuoted(text[next:]):
			add(next, next+len(tracedValue(name, text[next:])))
		case word == "" || isSeparate && word[0] == '-':
		case word[0] == '"' || word[0] == '\'':
			add(next+1, next+len(word)-1)
		default:
			add(next, next+len(strings.TrimRight(word, `'"`)))
		}
	}
	slices.SortFunc(found, func(a, b [2]int) int { return cmp.Compare(a[0], b[0]) })
	return found
}

// group returns the position of the first group that is part of a match.
func group(match []int) (start, end int) {
	i := 2 + slices.IndexFunc(match[2:], func(index int) bool { return index >= 0 })
	return match[i], match[i+1]
}
