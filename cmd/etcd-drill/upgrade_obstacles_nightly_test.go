//go:build integration && nightly

package main

import (
	"testing"
)

func TestCheckNamesTheOtherObstaclesToAnUpgrade(t *testing.T) {
	t.Parallel()
	expectObstacle(t, "v2-requests", "1 v2 API request")
	expectObstacle(t, "learners", "2 learners that the cluster has promoted")
	expectObstacle(t, "leftovers-moved", "3 members that the cluster does not have")
}

func TestOnlyTheFlagAsksAboutAnUpgrade(t *testing.T) {
	t.Parallel()
	dir, _ := brokenDataDir(t, "learners")
	cmd := userCommand(t, "check", dir, "--runtime", "process", "--members", "1")
	cmd.Env = append(cmd.Env, envEtcd+"=3.7")
	requireExit(t, cmd, exitPassed)
}
