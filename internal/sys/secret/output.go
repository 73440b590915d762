package secret

import (
	"regexp"
	"strings"
)

var (
	// traced matches the start of a command that `set -x` has printed, also after the text of an error that quotes it.
	traced = regexp.MustCompile(`^\+|\s\++ `)
	// nextTrace is stricter, because a line of Base64 can start with a plus sign.
	nextTrace = regexp.MustCompile(`^\++ `)
	keyStart  = regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY-----\s*$`)
	keyLine   = regexp.MustCompile(`^\s*[A-Za-z0-9+/]+=*\s*$`)
)

// Output masks one program's output, line by line. It follows a secret across lines, so it is not safe for concurrent use.
type Output struct {
	masker  *Masker
	learned int
	inQuote bool // a traced secret has not reached its closing quote
	inKey   bool // a private key in PEM format has begun
}

// NewOutput returns an Output that uses the Masker's secrets, and adds those that it finds.
func (m *Masker) NewOutput() *Output { return &Output{masker: m} }

// Mask replaces the secrets in the next line with Placeholder.
func (o *Output) Mask(line string) string {
	continuesQuote := o.inQuote && !nextTrace.MatchString(line)
	continuesKey := o.inKey && keyLine.MatchString(line)
	o.inQuote = continuesQuote && !hasOddQuotes(line)
	o.inKey = continuesKey || strings.Contains(line, "-----") && keyStart.MatchString(line)
	if continuesQuote || continuesKey {
		o.learn(strings.Trim(line, "' \t\r\n"))
		return Placeholder + line[len(strings.TrimRight(line, "\r\n")):]
	}
	line = o.masker.maskValues(line)
	var masked strings.Builder
	done := 0
	for _, at := range find(line) {
		if at[0] >= done {
			masked.WriteString(line[done:at[0]] + Placeholder)
		}
		done = max(done, at[1])
		found := line[at[0]:at[1]]
		firstWord, _, _ := strings.Cut(found, " ") // in a trace, a command may follow
		o.learn(found)
		o.learn(firstWord)
	}
	if done == 0 {
		return line
	}
	o.inQuote = traced.MatchString(line) && hasOddQuotes(line)
	return o.masker.maskValues(masked.String() + line[done:])
}

// learn makes the Masker recognize a secret without its name.
func (o *Output) learn(text string) {
	isProse := strings.Trim(text, "abcdefghijklmnopqrstuvwxyz") == "" // as in "--password requires a value"
	isNew := !isProse && !strings.Contains(text, Placeholder)
	if isNew && len(text) >= wordBytes && o.learned < maxValues {
		o.learned++
		o.masker.add(text)
	}
}

// hasOddQuotes reports whether a line of a trace opens or closes a quotation.
func hasOddQuotes(line string) bool {
	return (strings.Count(line, "'")-strings.Count(line, `\'`))%2 == 1
}

// tracedValue returns the secret with which the rest of a traced line starts, or "". dash quotes nothing, and bash may quote the name with
// the value, so the value can reach to the end of the line. A path, or a flag's harmless value, is taken to be followed by other arguments.
func tracedValue(name, rest string) string {
	rest = strings.TrimRight(rest, "\r\n")
	firstWord, _, _ := strings.Cut(rest, " ")
	firstWord = strings.TrimRight(firstWord, `'"`)
	if isFile(firstWord) || strings.HasPrefix(name, "-") && harmless.MatchString(firstWord) {
		return ""
	}
	return rest
}

// isQuoted reports whether text starts with a whole word in single quotes.
func isQuoted(text string) bool {
	word := value.FindString(text)
	after := text[len(word):]
	endsWord := after == "" || strings.ContainsAny(after[:1], " \r\n")
	return strings.HasPrefix(word, "'") && endsWord
}
