package apiserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// ErrNoProgram marks that no kube-apiserver could be had. The error that wraps it says what to give.
var ErrNoProgram = errors.New("no kube-apiserver")

// Program is a kube-apiserver that has printed its version.
type Program struct {
	Path    string
	Version string // for example "v1.36.3"
}

// programName is the name of the program, and inImage its place in the images of Kubernetes.
const (
	programName = "kube-apiserver"
	inImage     = "/usr/local/bin/" + programName
)

// Search says where to look for a kube-apiserver.
type Search struct {
	Asked  string // a path, a version or an image; empty for the one that Facts name
	Facts  Facts
	Images harness.Images // nil without a container engine
	Dir    string         // for a program that is copied out of an image
}

var versionForm = regexp.MustCompile(`^v?1\.\d+(\.\d+)?$`)

// IsPath reports whether the text names a program and not a version or an image.
func IsPath(asked string) bool {
	info, err := os.Stat(asked)
	return strings.HasPrefix(asked, "/") || strings.HasPrefix(asked, ".") || err == nil && !info.IsDir()
}

// Find returns the program that was asked for. A version must be that of the kube-apiserver in $PATH.
func (s Search) Find(ctx context.Context) (Program, error) {
	version := s.Facts.Version
	switch {
	case versionForm.MatchString(s.Asked):
		version = "v" + strings.TrimPrefix(s.Asked, "v")
	case s.Asked != "" && IsPath(s.Asked):
		return Ask(ctx, s.Asked)
	case s.Asked != "":
		return s.fromImage(ctx, s.Asked)
	}
	if path, err := exec.LookPath(programName); err == nil {
		found, err := Ask(ctx, path)
		if err == nil && (version == "" || s.Asked == "" && !s.Facts.Exact || isRelease(found.Version, version)) {
			return found, nil
		}
	}
	return Program{}, noneInPath(version, s.Facts.Image)
}

// CheckAsked returns an error if Find would find no program, whatever the facts are. It does not look at images.
func CheckAsked(ctx context.Context, asked string) error {
	switch {
	case asked == "" || versionForm.MatchString(asked):
		if _, err := exec.LookPath(programName); err != nil {
			return noneInPath(strings.TrimPrefix(asked, "v"), "")
		}
	case IsPath(asked):
		_, err := Ask(ctx, asked)
		return err
	}
	return nil
}

// noneInPath says where to get the version; an empty one is that of the user's cluster. An image that the backup names is not run unasked:
// nobody knows who wrote the backup.
func noneInPath(version, image string) error {
	wanted, release := "version "+version, "v"+strings.TrimPrefix(version, "v")
	switch strings.Count(version, ".") {
	case 0:
		wanted, release = "one of your cluster's version", "VERSION"
	case 1:
		release += ".0"
	}
	text := fmt.Sprintf("%s is needed, and not in $PATH; download https://dl.k8s.io/%s/bin/linux/%s/%s, run chmod +x on it, "+
		"and give its path with --%s", wanted, release, runtime.GOARCH, programName, programName)
	if image != "" {
		text += fmt.Sprintf(", or the image that the backup names: %s:%s", image, version)
	}
	return fmt.Errorf("%w: %s", ErrNoProgram, text)
}

// isRelease reports whether the version is the wanted one, or of the wanted minor release.
func isRelease(version, wanted string) bool {
	return numbersOf(version) == numbersOf(wanted) || strings.Count(wanted, ".") == 1 && semver.MajorMinor(version) == wanted
}

// numbersOf returns a version without what a distribution appends: the tag of an image and its program differ there.
func numbersOf(version string) string {
	if end := strings.IndexAny(version, "-+"); end >= 0 {
		return version[:end]
	}
	return version
}

func (s Search) fromImage(ctx context.Context, image string) (Program, error) {
	if s.Images == nil {
		return Program{}, fmt.Errorf("%w: %s is no file, and there is no container engine for an image", ErrNoProgram, image)
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return Program{}, err
	}
	path := filepath.Join(s.Dir, programName)
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o700)
	if err != nil {
		return Program{}, err
	}
	if err := errors.Join(s.Images.CopyFromImage(ctx, image, inImage, file), file.Close()); err != nil {
		return Program{}, fmt.Errorf("%w: %w; give the path of a program with --kube-apiserver", ErrNoProgram, err)
	}
	return Ask(ctx, path)
}

var printedVersion = regexp.MustCompile(`(?m)^Kubernetes (v\d+\.\d+\.\d+\S*)`)

// Ask has the program print its version.
func Ask(ctx context.Context, path string) (Program, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return Program{}, err
	}
	printed, err := subprocess.Ask(ctx, []string{}, path, "--version")
	match := printedVersion.FindStringSubmatch(printed)
	switch {
	case err != nil:
		return Program{}, fmt.Errorf("%w: run %s --version: %w", ErrNoProgram, path, err)
	case match == nil:
		return Program{}, fmt.Errorf("%w: %s is another program: it does not print a version of Kubernetes", ErrNoProgram, path)
	}
	return Program{Path: path, Version: match[1]}, nil
}
