package admin

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// RevokeToken revokes the token with the given id. until must be the token's expiry. Every cluster
// records the revocation in its log, and rejects the token from then on. Programs that check tokens
// with Verify reject it within 10 s. The call is safe to repeat.
//
// Errors: ErrClosed; *Error. A retryable error names the clusters that the revocation has not
// reached. Repeat the call until it succeeds: clusters do not copy revocations from each other, so the
// token may otherwise still be accepted. Status reports such clusters.
func (op Operator) RevokeToken(ctx context.Context, id string, until time.Time) error {
	lack, err := op.ChangeAll(ctx, ledger.Revocation{Token: id, Until: until.Unix()}.Change())
	return revocationError(lack, err)
}

// RevokeTokensNamed revokes all tokens of a name, wherever they were created. To allow for clock
// skew, it covers those created before the returned cutoff, which is about a minute ahead of the
// bank's clock. Tokens created from then on work, and another call sets a new cutoff.
// It needs format level 5.
//
// The name may be a customer's, so from format level 6 on the history omits it, unless record is
// set. The servers' list of revocations keeps it.
//
// Errors: as for RevokeToken.
func (op Operator) RevokeTokensNamed(ctx context.Context, name string, record bool) (time.Time, error) {
	if err := keys.CheckName(name); err != nil {
		return time.Time{}, &api.Error{Code: api.CodeUsage, Phase: "change", Message: err.Error()}
	}
	var cutoffNs int64
	noteCutoff := func(r *wire.Result) { cutoffNs = max(cutoffNs, r.TimeNs) }
	request := rand.Uint64()
	changes := []ledger.Change{ledger.RevokeName(name, request)}
	if record {
		// A cluster below level 6 refuses this change, and records the name of the other one.
		changes = slices.Insert(changes, 0, ledger.RevokeRecordedName(name, request))
	}
	var lack []string
	var err error
	for _, change := range changes {
		lack, err = op.ChangeAllWith(ctx, change, noteCutoff)
		if !mayNeedUpgrade(err) {
			break
		}
	}
	if e := (*api.Error)(nil); errors.As(err, &e) && e.Code == api.CodeRefused && e.Reason != api.ReasonFull {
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

// mayNeedUpgrade reports whether an error can come from a server that does not accept the kind of a
// change. A server that does not know the kind finds no right for it.
func mayNeedUpgrade(err error) bool {
	var e *api.Error
	return errors.As(err, &e) && !e.Retryable && e.Reason != api.ReasonFull
}

// revocationError explains the result of ChangeAll for a revocation.
func revocationError(unreached []string, err error) error {
	var e *api.Error
	switch {
	case len(unreached) > 0 && errors.As(err, &e):
		explained := *e
		explained.Message = fmt.Sprintf("the revocation has not reached %s and must be repeated; until then the token may still be accepted, "+
			"also by a client server that restarts: %s", strings.Join(unreached, " and "), e.Message)
		explained.Hint = "repeat the same command once every cluster has a leader; clusters do not copy revocations from each other"
		return &explained
	case errors.As(err, &e) && e.Reason == api.ReasonFull:
		return &api.Error{Code: api.CodeRefused, Phase: "change", Message: fmt.Sprintf("the limit of %d revoked tokens has been reached", ledger.MaxRevoked),
			Hint: "finish any upgrade, and then rotate the bank's key, which invalidates all existing tokens and frees their entries: raftbank key change"}
	}
	return err
}
