package shell

import (
	"strings"
	"unicode/utf8"
)

// Width is the number of columns to which comments and commands are wrapped. A longer word is not split.
const Width = 80

// Comment returns text as the lines of a shell comment.
func Comment(text string) []string {
	lines := fillLines(strings.Split(Escape(text), " "), Width-len("# "))
	for i, line := range lines {
		lines[i] = "# " + line
	}
	return lines
}

// Wrap splits a one-line command into continued lines. It breaks only at unquoted spaces, and keeps a flag with its value.
func Wrap(command string) []string {
	if utf8.RuneCountInString(command) <= Width {
		return []string{command}
	}
	const indent, continuation = "  ", ` \`
	lines := fillLines(splitPhrases(command), Width-len(indent+continuation))
	for i := range lines {
		if i > 0 {
			lines[i] = indent + lines[i]
		}
		if i < len(lines)-1 {
			lines[i] += continuation
		}
	}
	return lines
}

// Inert returns lines as a here-document that a shell ignores, for commands that are meant to be read rather than pasted. The lines must
// not contain line breaks.
func Inert(lines []string) []string {
	return HereDocument(":", "END_OF_PLAN", lines)
}

// HereDocument returns a command that reads lines, without any expansion, from standard input. The delimiter is extended until it differs
// from every line. The lines must not contain line breaks.
func HereDocument(command, delimiter string, lines []string) []string {
	for strings.Contains("\n"+strings.Join(lines, "\n")+"\n", "\n"+delimiter+"\n") {
		delimiter += "_"
	}
	document := append([]string{command + " <<'" + delimiter + "'"}, lines...)
	return append(document, delimiter)
}

// fillLines joins words into lines of at most width characters.
func fillLines(words []string, width int) []string {
	var lines []string
	for i, word := range words {
		last := len(lines) - 1
		if i > 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// splitPhrases splits a command into the parts between which a line may break.
func splitPhrases(command string) []string {
	var parts []string
	previous := ""
	for _, word := range splitWords(command) {
		followsBareFlag := strings.HasPrefix(previous, "--") && !strings.Contains(previous, "=")
		canBeValue := !strings.ContainsAny(word[:1], "-&|#") // not a flag, an operator or a comment
		if followsBareFlag && canBeValue {
			parts[len(parts)-1] += " " + word
		} else {
			parts = append(parts, word)
		}
		previous = word
	}
	return parts
}

// splitWords splits a command at unquoted spaces. A trailing comment is one word.
func splitWords(command string) []string {
	var parts []string
	var quote byte
	start := 0
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\\' && quote != '\'':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\'' || c == '"':
			quote = c
		case c == '#' && i == start:
			return append(parts, command[start:])
		case c == ' ':
			if i > start {
				parts = append(parts, command[start:i])
			}
			start = i + 1
		}
	}
	if start < len(command) {
		parts = append(parts, command[start:])
	}
	return parts
}
