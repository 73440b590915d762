//go:build e2e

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
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

var _ = Describe("the container image", Label("nightly"), func() {
	It("contains only the binary, and checks a backup as the file's owner", func(ctx SpecContext) {
		requireEngine()
		socket, group := engineSocket() // ends the spec if the engine is remote and cannot mount local directories
		image := newImage()
		makeImage(ctx, image)

		Expect(command(ctx, "docker", "image", "inspect", "--format", "{{.Config.User}} {{len .RootFS.Layers}}", image)).To(
			Equal("65532:65532 1\n"), "want a non-root user and a single layer")
		Expect(command(ctx, "docker", "run", "--rm", "--network", "none", image, "version")).To(HavePrefix("etcd-drill "))

		backups := tempPath("backups")
		owner := os.Getuid()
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

var _ = Describe("the release archive", Label("nightly"), func() {
	It("can rehearse and check without Go, a container engine or a network", func(ctx SpecContext) {
		requireEngine()
		image := newImage()
		dir := tempPath("release")
		name := "etcd-drill-linux-" + runtime.GOARCH
		command(ctx, "make", "-C", "..", "release", "PLATFORMS=linux/"+runtime.GOARCH, "RELEASE="+dir)
		archive := filepath.Join(dir, name+".tar.gz")
		command(ctx, "docker", "import", archive, image)

		docker := func(input *os.File, args ...string) string {
			GinkgoHelper()
			cmd := exec.CommandContext(ctx, "docker", append([]string{
				"run", "--rm", "--interactive", "--network", "none", image, "/" + name + "/etcd-drill",
			}, args...)...)
			cmd.Stdin = input
			cmd.Stderr = GinkgoWriter
			return string(must(cmd.Output()))
		}
		Expect(docker(nil, "rehearse", "--lose", "all", "--keys", "300")).To(ContainSubstring("\nPASSED\n"))
		backup := must(os.Open(kubernetesBackup))
		defer backup.Close() //nolint:errcheck // read-only
		Expect(docker(backup, "check", "-")).To(And(ContainSubstring("\nPASSED\n"),
			ContainSubstring("etcd "+release.Default), ContainSubstring("--etcd 3.6")))

		files := strings.Fields(command(ctx, "tar", "-tzf", archive))
		readme := command(ctx, "tar", "-xzOf", archive, name+"/README.md")
		links := regexp.MustCompile("`([a-z]+/[^`]*)`").FindAllStringSubmatch(readme, -1)
		Expect(links).NotTo(BeEmpty())
		for _, link := range links {
			Expect(files).To(ContainElement(name+"/"+link[1]), "the README refers to this file")
		}
	})
})

var _ = Describe("a dynamically linked binary, as built by go install", Label("nightly"), func() {
	It("runs its embedded etcd in containers, without Go", func() {
		requireEngine()
		u := newUser()
		u.program = must(gexec.BuildWithEnvironment("github.com/etcd-drill/etcd-drill/cmd/etcd-drill", []string{"CGO_ENABLED=1"}))
		program := must(elf.Open(u.program))
		defer program.Close() //nolint:errcheck // read-only
		Expect(must(program.ImportedLibraries())).NotTo(BeEmpty(), "this test needs a C compiler")
		u.env = []string{"PATH=/nowhere", envEtcd + "="}
		call := u.run("check", absolute(kubernetesBackup), "--etcd", release.Default)
		Eventually(call, specTimeout).Should(gexec.Exit(0))
		Expect(call.report().Runtime.EtcdOrigin).To(Equal(linked().Origin()))
	})
})

// newImage returns the name of an image that is removed after the spec.
func newImage() string {
	GinkgoHelper()
	needs.Tool(GinkgoT(), "docker")
	image := "etcd-drill-e2e:" + harness.NewRunID()
	DeferCleanup(func(ctx SpecContext) { command(ctx, "docker", "image", "rm", "--force", image) })
	return image
}

// command runs an external command, which must succeed, and returns its standard output.
func command(ctx context.Context, name string, args ...string) string {
	GinkgoHelper()
	GinkgoWriter.Println(name, args)
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stderr = GinkgoWriter
	return string(must(cmd.Output()))
}

// makeImage runs make image, in one spec at a time, because that target recreates build/image.
func makeImage(ctx SpecContext, image string) {
	GinkgoHelper()
	lock := must(os.Open("../Dockerfile"))
	defer lock.Close() //nolint:errcheck // read-only
	Expect(syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)).To(Succeed())
	command(ctx, "make", "-C", "..", "image", "IMAGE="+image)
}
