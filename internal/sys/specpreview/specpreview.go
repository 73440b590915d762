// Package specpreview lists the specs of a Ginkgo suite before the suite runs. Only tests use it.
//
// It calls ginkgo.PreviewSpecs in a child process. In the suite's own process, that call would discard every spec and every hook, such as
// BeforeEach, that is not in a container.
package specpreview

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
)

// Arg is the child process's only argument. If a suite's TestMain receives it, it must call Serve instead of running the tests.
const Arg = "preview"

// List returns a report of all specs in a test binary. The specs that config does not select are skipped.
func List(ctx context.Context, binary string, config types.SuiteConfig) (report types.Report, err error) {
	input, err := json.Marshal(config)
	if err != nil {
		return report, err
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, Arg)
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(output, &report)
	}
	if err != nil {
		return report, fmt.Errorf("list the specs: %w\n%s%s", err, output, &stderr)
	}
	return report, nil
}

// Serve is the child process of List.
func Serve(suiteName string, in io.Reader, out io.Writer) error {
	var config types.SuiteConfig
	if err := json.NewDecoder(in).Decode(&config); err != nil {
		return err
	}
	report := ginkgo.PreviewSpecs(suiteName, config)
	report.SpecReports = report.SpecReports.WithLeafNodeType(types.NodeTypeIt)
	return json.NewEncoder(out).Encode(report)
}
