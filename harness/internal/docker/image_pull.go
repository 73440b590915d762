package docker

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/cpuguy83/dockercfg"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

// pullStall is how long the pull of a release's official image may make no progress before the next source is tried.
const pullStall = 10 * time.Second

// quickStall is the shorter stall timeout for pullQuickly, whose caller can continue without the image.
const quickStall = 3 * time.Second

var errStalled = errors.New("no response from the registry")

// pullOfficial pulls a release's official image anonymously. It fails if the pull makes no progress for the stall duration.
func (r *Runtime) pullOfficial(ctx context.Context, ref string, stall time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(stall, func() { cancel(fmt.Errorf("%w for %s", errStalled, stall)) })
	defer timer.Stop()
	return r.pull(ctx, ref, "", func() { timer.Reset(stall) })
}

// pullSpecified pulls an image that the user specified, as docker pull does: with the credentials from docker login, and for as long as the
// engine keeps trying. If the credentials cannot be read, it tries without them.
func (r *Runtime) pullSpecified(ctx context.Context, ref string) error {
	auth, authErr := registryAuth(ref)
	err := r.pull(ctx, ref, auth, func() {})
	if err != nil && authErr != nil {
		return fmt.Errorf("%w (cannot read the credentials from docker login: %w)", err, authErr)
	}
	return err
}

// pull pulls an image with the encoded credentials, which may be empty. It calls onProgress whenever the pull has advanced.
func (r *Runtime) pull(ctx context.Context, ref, auth string, onProgress func()) error {
	stop := release.Tick(r.cfg.Progress, func(elapsed time.Duration) string { return fmt.Sprintf("pulling %s, %s elapsed", ref, elapsed) })
	defer stop()
	stream, err := r.engine.ImagePull(ctx, ref, client.ImagePullOptions{RegistryAuth: auth})
	if err == nil {
		err = readMessages(stream, onProgress)
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx) // more informative than "context canceled"
	}
	if err != nil {
		return fmt.Errorf("pull %s: %w", ref, err)
	}
	return nil
}

// registryAuth returns the credentials that docker login has stored for an image's registry, encoded for the engine, or "" if there are
// none.
func registryAuth(ref string) (string, error) {
	named, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return "", nil //nolint:nilerr // the pull reports the invalid name
	}
	config, err := dockercfg.LoadDefaultConfig()
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	server := dockercfg.ResolveRegistryHost(reference.Domain(named))
	for key, entry := range config.AuthConfigs { // older clients store a URL instead of the host
		host, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(key, "https://"), "http://"), "/")
		if _, exists := config.AuthConfigs[server]; !exists && host == server {
			config.AuthConfigs[server] = entry
		}
	}
	user, secret, err := config.GetRegistryCredentials(server)
	if err != nil || secret == "" {
		return "", err
	}
	auth := registry.AuthConfig{ServerAddress: server, Username: user, Password: secret}
	if user == "" {
		auth = registry.AuthConfig{ServerAddress: server, IdentityToken: secret}
	}
	text, err := json.Marshal(auth) //nolint:gosec // the engine needs the password
	return base64.URLEncoding.EncodeToString(text), err
}
