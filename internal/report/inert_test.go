package report_test

import (
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestInertWriterEscapesWorkflowCommands(t *testing.T) {
	for text, want := range map[string]string{
		"::error::a\n \t::b::\r\u00a0:::c\n": `\u003a:error::a` + "\n \t" + `\u003a:b::` + "\r\u00a0" + `\u003a::c` + "\n",
		"a ###[error] ##[b]":                 `a ###\u005berror] ##\u005bb]`,
		"## a [::1]:2379 #[b]\n: :\n":        "## a [::1]:2379 #[b]\n: :\n",
	} {
		var got strings.Builder
		if n, err := io.WriteString(report.InertWriter{Out: &got}, text); err != nil || n != len(text) || got.String() != want {
			t.Errorf("%q: got %q, %d, %v", text, got.String(), n, err)
		}
	}
}
