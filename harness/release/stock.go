package release

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Stock is a cache of the etcd builds that a runtime has prepared. T is the runtime's representation of a build, such as an image.
type Stock[T any] struct {
	find    func(ctx context.Context, etcd string) (T, error)
	version func(T) string
	cache   *await.Each[string, T]
}

// NewStock returns an empty cache. The find function prepares a build that Parse returned, and version returns that build's version.
func NewStock[T any](find func(ctx context.Context, etcd string) (T, error), version func(T) string) *Stock[T] {
	return &Stock[T]{find: find, version: version, cache: await.NewEach[string, T]("prepare etcd")}
}

// Choose calls the package-level Choose. If it needs the version of the configured build, it prepares that build.
func (s *Stock[T]) Choose(ctx context.Context, requested, configured string) (string, error) {
	return Choose(requested, configured, func(etcd string) (string, error) {
		found, err := s.Keep(ctx, etcd, s.find)
		return s.version(found), err
	})
}

// Prepare returns the build that Choose selects. Each build is prepared only once.
func (s *Stock[T]) Prepare(ctx context.Context, requested, configured string) (found T, err error) {
	etcd, err := s.Choose(ctx, requested, configured)
	if err != nil {
		return found, err
	}
	return s.Keep(ctx, etcd, s.find)
}

// Keep returns the cached build for etcd. If there is none, it calls find and caches the result.
func (s *Stock[T]) Keep(ctx context.Context, etcd string, find func(context.Context, string) (T, error)) (T, error) {
	return s.cache.Do(ctx, etcd, func(ctx context.Context) (T, error) {
		found, err := find(ctx, etcd)
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return found, err
	})
}

// AskVersion returns the version of an etcd build and verifies that its restore tool has the same version. The run function must run one of
// the build's binaries with a single argument and return the output.
func AskVersion(run func(binary, arg string) (output string, err error)) (string, error) {
	versionOf := func(binary, arg string) (version string, err error) {
		output, err := run(binary, arg)
		if err == nil {
			version, err = ParseVersion(output)
		}
		if err != nil {
			return "", fmt.Errorf("run %s %s: %w", binary, arg, err)
		}
		return version, nil
	}
	version, err := versionOf("etcd", "--version")
	if err != nil {
		return "", err
	}
	toolVersion, err := versionOf(Restorer(version), "version")
	if err == nil && toolVersion != version {
		err = fmt.Errorf("%s is version %s, but etcd is version %s", Restorer(version), toolVersion, version)
	}
	return version, err
}
