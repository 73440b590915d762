// Package shell writes untrusted text, such as file names, member names and URLs, into shell commands, shell comments and terminal output.
// Its results never contain control characters or invalid UTF-8, so the text cannot end a line or control a terminal.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote returns text as a single shell word. Text that is not printable is written as $'...', which bash, zsh, BusyBox and POSIX.1-2024
// shells understand. An older shell reads a different word, but never runs any part of it.
func Quote(text string) string {
	switch {
	case !IsPrintable(text):
		return "$'" + escape(text, `'\`) + "'"
	case text == "" || text[0] == '=' || strings.ContainsFunc(text, isSpecial): // zsh expands a leading =
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}

// Path is like Quote, but also keeps commands from mistaking the path for a flag.
func Path(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Quote(path)
}

// Join quotes each word and separates the words with spaces.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}

// Escape returns text as one printable line, with the escape sequences that Quote uses. It leaves printable text unchanged, so it is for
// messages rather than commands.
func Escape(text string) string {
	if IsPrintable(text) {
		return text
	}
	return escape(text, "")
}

// IsPrintable reports whether a terminal displays text as it is, on one line.
func IsPrintable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// escape replaces unprintable characters, and those listed in reserved, with backslash sequences.
func escape(text, reserved string) string {
	var out strings.Builder
	for text != "" {
		_, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		text = text[size:]
		switch {
		case char == "\n":
			out.WriteString(`\n`)
		case char == "\r":
			out.WriteString(`\r`)
		case char == "\t":
			out.WriteString(`\t`)
		case IsPrintable(char) && !strings.Contains(reserved, char):
			out.WriteString(char)
		default:
			for _, b := range []byte(char) {
				fmt.Fprintf(&out, `\%03o`, b)
			}
		}
	}
	return out.String()
}

// isSpecial reports whether r may have a meaning to a shell.
func isSpecial(r rune) bool {
	alphanumeric := r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r))
	return !alphanumeric && !strings.ContainsRune("-_./:=,@%+", r)
}
