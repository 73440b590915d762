package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness"
)

// A helper is a container that runs one of Config.Program's fault commands. Only helpers are granted capabilities, never an etcd image.

// checkHelper returns an error wrapping harness.ErrUnsupported if this runtime cannot run helpers. The purpose starts the reason.
func (r *Runtime) checkHelper(purpose string) error {
	switch {
	case r.cfg.Program == "":
		return harness.Unsupported(purpose + " in containers requires the etcd-drill binary (Config.Program)")
	case !r.hasLocalPlatform():
		return harness.Unsupported(fmt.Sprintf("%s in containers requires etcd-drill to run on the engine's platform, %s/%s, not on %s/%s",
			purpose, r.facts.os, r.facts.arch, runtime.GOOS, runtime.GOARCH))
	}
	_, err := os.Stat(r.cfg.Program)
	return err
}

// helperConfig returns the configuration of a helper that runs the given command as root. It imports Config.Program as an image, unless
// the engine already has it.
func (r *Runtime) helperConfig(ctx context.Context, labels map[string]string, command ...string) (*container.Config, error) {
	r.helperMu.Lock()
	defer r.helperMu.Unlock()
	if r.helperImage == "" {
		image, err := r.loadOnce(ctx, "etcd-drill/program:", "etcd-drill", func(ctx context.Context, w io.Writer) error {
			archive := tar.NewWriter(w)
			_, err := writeBinary(archive, r.cfg.Program, nil)
			if err == nil {
				err = writeLibraries(ctx, archive, r.cfg.Program)
			}
			return errors.Join(err, archive.Close())
		})
		if err != nil {
			return nil, err
		}
		r.helperImage = image
	}
	entrypoint := "/" + binDir + filepath.Base(r.cfg.Program)
	return &container.Config{Image: r.helperImage, Entrypoint: []string{entrypoint}, Cmd: command, User: "0:0", Labels: labels}, nil
}

// attachedHelper is a running helper that this process controls through its standard input and output. The engine closes that input when
// this process exits, for whatever reason, and the helper then cleans up and exits too.
type attachedHelper struct {
	runtime *Runtime
	name    string
	conn    client.HijackedResponse
	output  *io.PipeReader
}

// startHelper creates and starts a helper, and attaches to it.
func (s *site) startHelper(
	ctx context.Context, name string, config *container.Config, host *container.HostConfig,
) (*attachedHelper, error) {
	r := s.runtime
	if err := s.run.Note("container", name); err != nil {
		return nil, err
	}
	config.OpenStdin = true
	config.StdinOnce = true
	config.AttachStdin = true
	if err := r.createPlain(ctx, name, config, host); err != nil {
		return nil, errors.Join(err, r.discard(ctx, name))
	}
	options := client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true}
	attached, err := r.engine.ContainerAttach(ctx, name, options)
	if err != nil {
		return nil, errors.Join(err, r.discard(ctx, name))
	}
	output, writer := io.Pipe()
	h := &attachedHelper{runtime: r, name: name, conn: attached.HijackedResponse, output: output}
	go func() {
		var stderr bytes.Buffer
		_, err := stdcopy.StdCopy(writer, &stderr, h.conn.Reader)
		if text := bytes.TrimSpace(stderr.Bytes()); len(text) > 0 {
			err = errors.New(string(text))
		}
		writer.CloseWithError(err)
	}()
	if _, err := r.engine.ContainerStart(ctx, name, client.ContainerStartOptions{}); err != nil {
		return nil, errors.Join(err, h.remove(ctx))
	}
	return h, nil
}

// Write writes to the helper's input.
func (h *attachedHelper) Write(p []byte) (int, error) { return h.conn.Conn.Write(p) }

// Close closes the helper's input and output.
func (h *attachedHelper) Close() error {
	h.conn.Close()
	return h.output.Close()
}

// wait waits for the helper to exit, even if ctx is done. A non-zero exit code is an error.
func (h *attachedHelper) wait(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	code, err := h.runtime.wait(ctx, h.name)
	if err == nil && code != 0 {
		err = &harness.ExitError{Code: code}
	}
	return err
}

// remove kills and removes the helper. It closes the input last, because Podman fails to remove a container that exits during the request.
func (h *attachedHelper) remove(ctx context.Context) error {
	return errors.Join(h.runtime.discard(ctx, h.name), h.Close())
}
