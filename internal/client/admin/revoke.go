package admin

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// RevokeToken implements Client.RevokeToken of package client, which documents it.
func (op Operator) RevokeToken(ctx context.Context, id string, until time.Time) error {
	lack, err := op.ChangeAll(ctx, ledger.Revocation{Token: id, Until: until.Unix()}.Change())
	return revocationError(lack, err)
}

// RevokeTokensNamed implements Client.RevokeTokensNamed of package client, which documents it.
func (op Operator) RevokeTokensNamed(ctx context.Context, name string) (time.Time, error) {
	if err := keys.CheckName(name); err != nil {
		return time.Time{}, &api.Error{Code: api.CodeUsage, Phase: "change", Message: err.Error()}
	}
	var cutoffNs int64
	lack, err := op.ChangeAllWith(ctx, ledger.RevokeName(name, rand.Uint64()), func(r *wire.Result) {
		cutoffNs = max(cutoffNs, r.TimeNs)
	})
	var e *api.Error
	if errors.As(err, &e) && e.Code == api.CodeRefused && e.Reason != api.ReasonFull {
		explained := *e
		explained.Message = "cannot revoke all tokens of a name yet: upgrade all servers, then run " + conn.FinishUpgrade
		explained.Hint = "until then, revoke each token by its id, or invalidate all tokens with: raftbank key change"
		explained.Detail = e.Message
		return time.Time{}, &explained
	}
	if err != nil {
		return time.Time{}, revocationError(lack, err)
	}
	return time.Unix(0, cutoffNs).UTC(), nil
}

// revocationError explains the result of ChangeAll for a revocation.
func revocationError(unreached []string, err error) error {
	var e *api.Error
	switch {
	case len(unreached) > 0 && errors.As(err, &e):
		explained := *e
		explained.Message = fmt.Sprintf("the revocation has not reached %s, where the token may still be accepted: %s", strings.Join(unreached, " and "), e.Message)
		return &explained
	case errors.As(err, &e) && e.Reason == api.ReasonFull:
		return &api.Error{Code: api.CodeRefused, Phase: "change", Message: fmt.Sprintf("the limit of %d revoked tokens has been reached", ledger.MaxRevoked),
			Hint: "rotate the bank's key, which invalidates all existing tokens: raftbank key change"}
	}
	return err
}
