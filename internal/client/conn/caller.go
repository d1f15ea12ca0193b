package conn

import (
	"context"

	"raftbank/internal/core/wire"
)

type callerKey struct{}

// WithCaller returns a context whose changes are made for a caller, or for the client's own token if
// the name is empty. Any other name must pass ledger.CheckCaller.
func WithCaller(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, callerKey{}, name)
}

func callerOf(ctx context.Context) string {
	name, _ := ctx.Value(callerKey{}).(string)
	return name
}

// dropActors removes the callers from requests for a server that cannot read them. Its cluster is
// below the format level that records them.
func dropActors(requests []wire.Message) {
	for _, m := range requests {
		wire.HeaderOf(m).Actors = nil
	}
}
