package conn

import (
	"context"

	"raftbank/internal/core/wire"
)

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

// dropActors removes the callers' names from requests for a server that cannot decode them. Nothing
// is lost, because that server's cluster is below the format level that records them.
func dropActors(requests []wire.Message) {
	for _, m := range requests {
		wire.HeaderOf(m).Actors = nil
	}
}
