package phase

import "context"

// collectorHookKey is the context key of WithCollectorHook.
type collectorHookKey struct{}

// WithCollectorHook returns a context in which each collector of evidence runs with the context that hook returns for its name. Tests use
// it to make each collector fail in turn.
func WithCollectorHook(ctx context.Context, hook func(ctx context.Context, name string) context.Context) context.Context {
	return context.WithValue(ctx, collectorHookKey{}, hook)
}

// Collecting returns the context for a collector of evidence. Pass every collector a context from this function.
func Collecting(ctx context.Context, name string) context.Context {
	if hook, ok := ctx.Value(collectorHookKey{}).(func(context.Context, string) context.Context); ok {
		return hook(ctx, name)
	}
	return ctx
}
