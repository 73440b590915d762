package etcdtest

import (
	"os"
	"strings"
)

// ClearCIEnvironment removes the variables of a CI job from this process. Call it in the TestMain of a package that runs etcd-drill, which
// would otherwise change its output and write to the job's summary.
func ClearCIEnvironment() {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if name == "CI" || strings.HasPrefix(name, "GITHUB_") || strings.HasPrefix(name, "RUNNER_") {
			_ = os.Unsetenv(name) // cannot fail on Unix
		}
	}
}
