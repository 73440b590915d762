// Package wrap fits text to the width of a terminal. It breaks lines only between words, and never within something that the user would
// copy: a path, a URL, quoted text or a command.
package wrap

import (
	"io"
	"regexp"
	"strings"

	"github.com/clipperhouse/displaywidth"
)

const (
	// minColumn is the narrowest column into which text is wrapped. A narrower one would be harder to read than a smaller indent.
	minColumn = 28
	// defaultIndent is the hanging indent of a line that has no column to align with.
	defaultIndent = 2
)

// Writer wraps the lines that are written to it, with hanging indents. Each call to Write must contain whole lines, or a prompt.
type Writer struct {
	Out io.Writer
	// Width is the number of columns. If it is 0, text is written unchanged.
	Width int
	// Keep lists additional phrases that must not be broken, such as paths that contain spaces.
	Keep []string
}

// Write implements io.Writer.
func (w Writer) Write(text []byte) (int, error) {
	if w.Width <= 0 {
		return w.Out.Write(text)
	}
	var lines []string
	for line := range strings.SplitSeq(string(text), "\n") {
		lines = append(lines, Line(line, w.Width, w.Keep...)...)
	}
	if _, err := io.WriteString(w.Out, strings.Join(lines, "\n")); err != nil {
		return 0, err
	}
	return len(text), nil
}

// WidthOf returns the width to which w wraps text, or 0 if it does not.
func WidthOf(w io.Writer) int {
	if wrapping, ok := w.(Writer); ok {
		return wrapping.Width
	}
	return 0
}

// Line wraps one line to width columns. Continuation lines are aligned with the line's last column or with the text of a list item, and
// are otherwise indented slightly. A word that is too long for any line exceeds the width.
func Line(line string, width int, keep ...string) []string {
	if Columns(line) <= width {
		return []string{line}
	}
	words := split(line, keep)
	if len(words) > 0 && len(words[0].space) > max(width-minColumn, defaultIndent) { // the line continues a column that is too narrow
		words[0].space = strings.Repeat(" ", defaultIndent)
	}
	lines := fill(words, width, hangingIndent(words, width))
	if strings.HasSuffix(line, " ") { // a prompt
		lines[len(lines)-1] += " "
	}
	return lines
}

// Indented wraps one line to width columns and indents the continuation lines by the given number of columns.
func Indented(line string, width, indent int) []string { return fill(split(line, nil), width, indent) }

// fill distributes the words over lines. If a word does not fit after the indent, its line is indented by at most defaultIndent. A word
// that is too long even for that stays on the first line if only a label, such as "Error:", precedes it.
func fill(words []word, width, indent int) (lines []string) {
	line := ""
	for i, w := range words {
		size := Columns(w.text)
		followsLabel := i == 1 && strings.HasSuffix(line, ":")
		switch {
		case i == 0, Columns(line+w.space)+size <= width, followsLabel && defaultIndent+size > width:
			line += w.space + w.text
			continue
		case indent+size <= width:
			lines = append(lines, line)
			line = strings.Repeat(" ", indent)
		default:
			lines = append(lines, line)
			line = strings.Repeat(" ", min(indent, defaultIndent))
		}
		line += w.text
	}
	return append(lines, line)
}

// listMarker matches the first word of a list item.
var listMarker = regexp.MustCompile(`^(\d+[.)]|-)$`)

// hangingIndent returns the indent for the continuation lines. In a table row, it is the start of the last column that leaves enough room.
func hangingIndent(words []word, width int) int {
	if len(words) == 0 {
		return 0
	}
	indent := defaultIndent
	column := 0
	for i, w := range words {
		column += len(w.space)
		if width-column < minColumn {
			break
		}
		switch {
		case i == 0:
			indent += column
		case len(w.space) > 1, i == 1 && listMarker.MatchString(words[0].text):
			indent = column
		}
		column += Columns(w.text)
	}
	return indent
}

// Truncate shortens a line to at most width columns, at a word boundary if there is one, and marks the omission with an ellipsis.
func Truncate(line string, width int) string {
	if Columns(line) <= width {
		return line
	}
	runes := []rune(line)
	for len(runes) > 0 && Columns(string(runes)) >= width {
		runes = runes[:min(len(runes)-1, max(width-1, 0))]
	}
	short := string(runes)
	if i := strings.LastIndexByte(short, ' '); i > len(short)/2 && line[len(short)] != ' ' {
		short = short[:i]
	}
	return strings.TrimRight(short, " ") + "…"
}

// Columns returns the number of terminal columns that text occupies. Color codes occupy none.
func Columns(text string) int { return displaywidth.Options{ControlSequences: true}.String(text) }
