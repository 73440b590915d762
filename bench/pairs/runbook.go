package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

func timeRunbook(ctx context.Context, o options) (times seconds, err error) {
	cmd := exec.CommandContext(ctx, o.runbook)
	cmd.Env = append(os.Environ(), "IMAGE="+o.image, "LOAD="+o.load, "KEYS="+strconv.Itoa(o.keys))
	printed, err := output(cmd)
	if err != nil {
		return times, err
	}
	_, sums, _ := strings.Cut(string(printed), "RECOVERY")
	if _, err := fmt.Sscanf(sums, "%f s\nTOTAL %f s", &times.recovery, &times.total); err != nil {
		return times, fmt.Errorf("the runbook did not print its times: %w\n%s", err, printed)
	}
	return times, nil
}
