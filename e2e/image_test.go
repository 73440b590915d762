package e2e

import (
	"context"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/onsi/gomega/gexec"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
)

var _ = Describe("the image of the program", Label("cli", "etcd", "full"), func() {
	It("holds nothing else, and checks a backup as it was saved, as its owner", func(ctx SpecContext) {
		onEngine()
		socket, group := engineSocket() // skips where the engine is elsewhere, and sees no folder of this machine
		image := newImage()
		command(ctx, "make", "-C", "..", "image", "IMAGE="+image)

		Expect(command(ctx, "docker", "image", "inspect", "--format", "{{.Config.User}} {{len .RootFS.Layers}}", image)).To(
			Equal("65532:65532 1\n"), "its user, and a layer for the program")
		Expect(command(ctx, "docker", "run", "--rm", "--network", "none", image, "version")).To(HavePrefix("etcd-drill "))

		backups, owner := newFolder("backups"), os.Getuid()
		Expect(os.Mkdir(backups, 0o755)).To(Succeed())
		backup := filepath.Join(backups, "backup.db")
		Expect(os.WriteFile(backup, must(os.ReadFile(kubernetesBackup)), 0o600)).To(Succeed())
		if owner == 0 {
			owner = nobody
			Expect(os.Chown(backup, owner, owner)).To(Succeed())
		}
		check := []string{"run", "--rm", "--user", fmt.Sprint(owner), "-v", backups + ":/drill/backups:ro"}
		Expect(command(ctx, "docker", append(check, image, "check", "/drill/backups/backup.db")...)).To(ContainSubstring("\nPASSED\n"))

		By("starting the members as containers, from a container on the default network")
		check = append(check, "-v", socket+":/var/run/docker.sock", "--group-add", fmt.Sprint(group), image, "check", "--runtime", "docker")
		Expect(command(ctx, "docker", append(check, "/drill/backups/backup.db")...)).To(ContainSubstring("\nPASSED\n"))
	})
})

var _ = Describe("the archive of a release", Label("cli", "etcd", "full"), func() {
	It("is enough to rehearse and to check: without Go, an engine or a network", func(ctx SpecContext) {
		onEngine()
		image, folder, name := newImage(), newFolder("release"), "etcd-drill-linux-"+runtime.GOARCH
		command(ctx, "make", "-C", "..", "release", "PLATFORMS=linux/"+runtime.GOARCH, "RELEASE="+folder)
		archive := filepath.Join(folder, name+".tar.gz")
		command(ctx, "docker", "import", archive, image)

		docker := func(input *os.File, args ...string) string {
			GinkgoHelper()
			cmd := exec.CommandContext(ctx, "docker", append([]string{
				"run", "--rm", "--interactive", "--network", "none", image, "/" + name + "/etcd-drill",
			}, args...)...)
			cmd.Stdin, cmd.Stderr = input, GinkgoWriter
			return string(must(cmd.Output()))
		}
		Expect(docker(nil, "rehearse", "--lose", "all", "--keys", "300")).To(ContainSubstring("\nPASSED\n"))
		backup := must(os.Open(kubernetesBackup))
		defer backup.Close() //nolint:errcheck // only read
		Expect(docker(backup, "check", "-")).To(And(ContainSubstring("\nPASSED\n"),
			ContainSubstring("tested on etcd "+release.Default+"; etcd 3.6 wrote the backup: --etcd 3.6 tests it there")))

		files := strings.Fields(command(ctx, "tar", "-tzf", archive))
		readme := command(ctx, "tar", "-xzOf", archive, name+"/README.md")
		links := regexp.MustCompile("`([a-z]+/[^`]*)`").FindAllStringSubmatch(readme, -1)
		Expect(links).NotTo(BeEmpty())
		for _, link := range links {
			Expect(files).To(ContainElement(name+"/"+link[1]), "the README names it")
		}
	})
})

var _ = Describe("a program that needs the libraries of this machine, as go install makes it", Label("cli", "etcd", "full"), func() {
	It("runs the etcd that it contains in containers, without Go", func() {
		onEngine()
		u := newUser()
		u.program = must(gexec.BuildWithEnvironment("github.com/etcd-drill/etcd-drill/cmd/etcd-drill", []string{"CGO_ENABLED=1"}))
		program := must(elf.Open(u.program))
		defer program.Close() //nolint:errcheck // only read
		Expect(must(program.ImportedLibraries())).NotTo(BeEmpty(), "this test needs a C compiler")
		u.env = []string{"PATH=/nowhere", envEtcd + "="}
		call := u.run("check", absolute(kubernetesBackup), "--etcd", release.Default)
		Eventually(call, time.Minute).Should(gexec.Exit(0))
		Expect(call.report().Runtime.EtcdOrigin).To(Equal("part of etcd-drill"))
	})
})

// newImage returns the name of an image that is removed after the spec.
func newImage() string {
	GinkgoHelper()
	if _, err := exec.LookPath("docker"); err != nil {
		Skip("images are made with the docker command")
	}
	image := "etcd-drill-e2e:" + harness.NewRunID()
	DeferCleanup(func(ctx SpecContext) { command(ctx, "docker", "image", "rm", "--force", image) })
	return image
}

// command calls another program, which must succeed, and returns what it prints.
func command(ctx context.Context, name string, args ...string) string {
	GinkgoHelper()
	GinkgoWriter.Println(name, args)
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stderr = GinkgoWriter
	return string(must(cmd.Output()))
}
