package httpapi

import (
	"context"

	"raftbank/internal/support/missingnames"
)

// namesResponse is a pointer to a response that embeds bank.MissingNames.
type namesResponse[T any] interface {
	*T
	SetNamesMissing(clusters []string)
}

// withMissingNames makes a handler report the clusters that did not supply an account's name. Every
// handler that looks up the names of other clusters' accounts needs it.
func withMissingNames[I, T any, P namesResponse[T]](serve func(context.Context, *I) (*body[T], error)) func(context.Context, *I) (*body[T], error) {
	return func(ctx context.Context, in *I) (*body[T], error) {
		ctx, missing := missingnames.Collect(ctx)
		out, err := serve(ctx, in)
		if err != nil {
			return nil, err
		}
		P(&out.Body).SetNamesMissing(missing.Clusters())
		return out, nil
	}
}
