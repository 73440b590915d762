package benchmark

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// restoreTime is a row of the table of restore times in docs/bench.md.
type restoreTime struct {
	label  string
	phases []float64 // in seconds
	total  float64
}

func publishedRestoreTimes(t *testing.T) (rows []restoreTime) {
	t.Helper()
	page, err := os.ReadFile("../../docs/bench.md")
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile(`(?m)^\| (\d+ \w+) \| (\d) \|` + strings.Repeat(` ([\d.]+) s \|`, 5) + `$`)
	for _, cells := range row.FindAllStringSubmatch(string(page), -1) {
		label := cells[1] + ", " + cells[2] + " member"
		if cells[2] != "1" {
			label += "s"
		}
		seconds := make([]float64, 5)
		for i, cell := range cells[3:] {
			if seconds[i], err = strconv.ParseFloat(cell, 64); err != nil {
				t.Fatal(err)
			}
		}
		rows = append(rows, restoreTime{label, []float64{seconds[0], seconds[1], seconds[2] + seconds[3]}, seconds[4]})
	}
	if len(rows) == 0 {
		t.Fatal("docs/bench.md has no table of restore times")
	}
	return rows
}

func TestChartInTheManual(t *testing.T) {
	const (
		left      = 170.0
		top       = 80
		barWidth  = 510
		rowHeight = 30
		box       = `<rect x="%.1f" y="%d" width="%.1f" height="16" fill="%s"/>` + "\n"
		text      = `<text x="%.1f" y="%d">%s</text>` + "\n"
	)
	rows := publishedRestoreTimes(t)
	longest := 0.0
	for _, row := range rows {
		longest = max(longest, row.total)
	}
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="%[1]d" viewBox="0 0 760 %[1]d" role="img"
 font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1b2027">
<rect width="760" height="%[1]d" fill="#ffffff"/>
<text x="24" y="28" font-size="16" font-weight="600">Recovery time by backup size</text>
`, top+len(rows)*rowHeight)
	colors := []string{"#56b4e9", "#e69f00", "#009e73"}
	for i, phase := range []string{"check the backup", "restore", "start, elect and first write"} {
		x := left + float64(i)*150
		fmt.Fprintf(&svg, box+text, x, 46, 16.0, colors[i], x+22, 59, phase)
	}
	for i, row := range rows {
		x := left
		y := top + i*rowHeight
		fmt.Fprintf(&svg, text, 24.0, y+13, row.label)
		for phase, seconds := range row.phases {
			width := seconds / longest * barWidth
			fmt.Fprintf(&svg, box, x, y, width, colors[phase])
			x += width
		}
		fmt.Fprintf(&svg, text, x+8, y+13, fmt.Sprintf("%.1f s", row.total))
	}
	golden(t, "../../docs/restore-times.svg", svg.String()+"</svg>\n")
}
