package docker

import (
	"context"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

// hasLocalPlatform reports whether containers have the same operating system and architecture as this process.
func (r *Runtime) hasLocalPlatform() bool {
	return r.facts.os == runtime.GOOS && r.facts.arch == runtime.GOARCH
}

// PlatformMismatch returns a one-line reason if the default etcd suits local processes better than this engine's containers, and ""
// otherwise. That is the case for a directory whose etcd no container can run, and for the embedded etcd if the engine would have to pull
// or build it because its containers have a different platform, as on macOS.
func (r *Runtime) PlatformMismatch(ctx context.Context) (string, error) {
	if release.IsFolder(r.cfg.Etcd) {
		return r.binaryMismatch(filepath.Join(r.cfg.Etcd, "etcd")), nil
	}
	if !r.cfg.Linked.Is(r.cfg.Etcd) || r.hasLocalPlatform() {
		return "", nil
	}
	if image, err := r.Present(ctx); image != "" || err != nil {
		return "", err
	}
	return fmt.Sprintf("the embedded etcd is built for %s/%s, but the container engine runs %s/%s",
		runtime.GOOS, runtime.GOARCH, r.facts.os, r.facts.arch), nil
}

// binaryMismatch returns the reason why a file cannot run in this engine's containers, although it may run on this machine. It returns ""
// if there is none, or if the file cannot be read.
func (r *Runtime) binaryMismatch(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // read-only
	header, err := io.ReadAll(io.LimitReader(file, elfMachineOffset+2))
	if err != nil {
		return ""
	}
	if len(header) < elfMachineOffset+2 || string(header[:len(elf.ELFMAG)]) != elf.ELFMAG {
		return path + " is not a Linux binary"
	}
	architectures := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}
	arch := architectures[elf.Machine(binary.LittleEndian.Uint16(header[elfMachineOffset:]))]
	runsLocally := runtime.GOOS == "linux" && arch == runtime.GOARCH
	if runsLocally && arch != r.facts.arch {
		return fmt.Sprintf("%s is built for %s, but the container engine runs %s", path, arch, r.facts.arch)
	}
	return ""
}

// elfMachineOffset is the offset of the architecture in an ELF header (e_machine in elf(5)).
const elfMachineOffset = 18
