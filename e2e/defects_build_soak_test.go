//go:build e2e && soak

package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

// etcdWithDefects returns the directory of an etcd build with testdata/defects.patch applied. Each defect is inactive unless $DEFECT lists
// it. The build is cached. It uses the etcd version from go.mod, or from ETCD_DRILL_ETCD if that is newer.
func etcdWithDefects(ctx context.Context) string {
	GinkgoHelper()
	patch := must(filepath.Abs("testdata/defects.patch"))
	version := strings.TrimSpace(output(ctx, "", "go", "list", "-m", "-f", "{{.Version}}", "go.etcd.io/etcd/server/v3"))
	if requested := "v" + suite.etcd; semver.Compare(requested, version) > 0 {
		version = requested
	}
	digest := sha256.Sum256(append(must(os.ReadFile(patch)), version...))
	binDir := must(filepath.Abs(fmt.Sprintf("../build/defects/%x", digest[:6])))
	Expect(os.MkdirAll(filepath.Dir(binDir), 0o700)).To(Succeed())
	unlock := must(release.Lock(ctx, binDir+".lock", func(string) {}))
	defer func() { Expect(unlock()).To(Succeed()) }()
	if _, err := os.Stat(binDir); err == nil {
		return binDir
	}
	start := time.Now()
	source := tempPath("source")
	module := "module etcd-drill.invalid/defects\ngo 1.27\n"
	for _, name := range []string{"api", "client/pkg", "pkg"} { // alpha releases require older modules
		module += fmt.Sprintf("require go.etcd.io/etcd/%s/v3 %s\n", name, version)
	}
	for _, name := range []string{"client", "server", "etcdutl", "etcdctl"} {
		path := "go.etcd.io/etcd/" + name + "/v3"
		module += fmt.Sprintf("require %s %s\nreplace %s => ./%s\n", path, version, path, name)
		var found struct{ Dir string }
		Expect(json.Unmarshal([]byte(output(ctx, "", "go", "mod", "download", "-json", path+"@"+version)), &found)).To(Succeed())
		Expect(os.CopyFS(filepath.Join(source, name), os.DirFS(found.Dir))).To(Succeed())
	}
	Expect(os.WriteFile(filepath.Join(source, "go.mod"), []byte(module), 0o600)).To(Succeed())
	output(ctx, source, "patch", "-p1", "-i", patch)
	built := filepath.Join(source, "bin")
	output(ctx, source, "go", "build", "-mod=mod", "-trimpath", "-ldflags=-s -w", "-o", built+"/",
		"go.etcd.io/etcd/server/v3", "go.etcd.io/etcd/etcdutl/v3", "go.etcd.io/etcd/etcdctl/v3")
	Expect(os.Rename(filepath.Join(built, "server"), filepath.Join(built, "etcd"))).To(Succeed())
	Expect(os.CopyFS(binDir+".new", os.DirFS(built))).To(Succeed())
	Expect(os.Rename(binDir+".new", binDir)).To(Succeed())
	GinkgoWriter.Printf("built an etcd %s with defects in %s\n", version, time.Since(start).Round(time.Second))
	return binDir
}

// output runs a command and returns its standard output.
func output(ctx context.Context, dir, name string, args ...string) string {
	GinkgoHelper()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	stderr := &strings.Builder{}
	cmd.Stderr = stderr
	stdout, err := cmd.Output()
	Expect(err).NotTo(HaveOccurred(), "%s %s: %s%s", name, strings.Join(args, " "), stdout, stderr)
	return string(stdout)
}
