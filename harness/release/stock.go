package release

import (
	"context"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Stock keeps the etcds that a runtime has prepared. T is how the runtime knows an etcd, such as an image.
type Stock[T any] struct {
	find    func(ctx context.Context, etcd string) (T, error)
	version func(T) string
	kept    *await.Each[string, T]
}

// NewStock returns an empty stock. find prepares an etcd that Parse returned, and version tells the version of its result.
func NewStock[T any](find func(ctx context.Context, etcd string) (T, error), version func(T) string) *Stock[T] {
	return &Stock[T]{find: find, version: version, kept: await.NewEach[string, T]("prepare etcd")}
}

// Choose is the function of that name, with the versions of this stock.
func (s *Stock[T]) Choose(ctx context.Context, asked, given string) (string, error) {
	return Choose(asked, given, func(etcd string) (string, error) {
		found, err := s.Keep(ctx, etcd, s.find)
		return s.version(found), err
	})
}

// Prepare returns the etcd that Choose returns. Each is prepared once.
func (s *Stock[T]) Prepare(ctx context.Context, asked, given string) (found T, err error) {
	etcd, err := s.Choose(ctx, asked, given)
	if err != nil {
		return found, err
	}
	return s.Keep(ctx, etcd, s.find)
}

// Keep returns this etcd from the stock, or else keeps the result of find.
func (s *Stock[T]) Keep(ctx context.Context, etcd string, find func(context.Context, string) (T, error)) (T, error) {
	return s.kept.Do(ctx, etcd, func(ctx context.Context) (T, error) {
		found, err := find(ctx, etcd)
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return found, err
	})
}

// AskVersion returns the version of an etcd, which the program that restores its snapshots must have, too. run returns what a program of
// that etcd prints for one argument.
func AskVersion(run func(program, arg string) (printed string, err error)) (string, error) {
	ask := func(program, arg string) (version string, err error) {
		printed, err := run(program, arg)
		if err == nil {
			version, err = ParseVersion(printed)
		}
		if err != nil {
			return "", fmt.Errorf("run %s %s: %w", program, arg, err)
		}
		return version, nil
	}
	version, err := ask("etcd", "--version")
	if err != nil {
		return "", err
	}
	other, err := ask(Restorer(version), "version")
	if err == nil && other != version {
		err = fmt.Errorf("its %s is of version %s, and its etcd of %s", Restorer(version), other, version)
	}
	return version, err
}
