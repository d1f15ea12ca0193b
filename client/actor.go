package client

import (
	"context"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
)

// Actor says who made a change.
type Actor = api.Actor

// ActingFor returns a context for requests that this program makes on behalf of the named caller.
// The bank records that name with each change, next to the name of the client's own token. The name
// grants no rights. It cannot be erased, so it must not identify a customer.
//
// Errors: *Error, usage unless the name has 1 to 120 bytes of UTF-8 without control characters.
func ActingFor(ctx context.Context, name string) (context.Context, error) {
	if err := ledger.CheckCaller(name); err != nil {
		return ctx, &Error{Code: CodeUsage, Phase: "change", Message: err.Error()}
	}
	return conn.WithCaller(ctx, name), nil
}
