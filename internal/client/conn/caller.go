package conn

import "context"

type callerKey struct{}

// WithCaller returns a context whose changes are recorded as made on behalf of the named caller. An
// empty name means the client's own token. Any other name must pass ledger.CheckCaller.
func WithCaller(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, callerKey{}, name)
}

func callerOf(ctx context.Context) string {
	name, _ := ctx.Value(callerKey{}).(string)
	return name
}
