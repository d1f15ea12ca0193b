package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/core/ledger"
)

// RevokeToken implements Client.RevokeToken of package client, which documents it.
func (op Operator) RevokeToken(ctx context.Context, id string, until time.Time) error {
	lack, err := op.ChangeAll(ctx, ledger.Revocation{Token: id, Until: until.Unix()}.Change())
	var e *api.Error
	switch {
	case len(lack) > 0 && errors.As(err, &e):
		told := *e
		told.Message = fmt.Sprintf("the revocation has not reached %s, where the token may still be accepted: %s", strings.Join(lack, " and "), e.Message)
		return &told
	case errors.As(err, &e) && e.Reason == api.ReasonFull:
		return &api.Error{Code: api.CodeRefused, Phase: "change", Message: fmt.Sprintf("the limit of %d revoked tokens has been reached", ledger.MaxRevoked),
			Hint: "rotate the bank's key, which invalidates all existing tokens: raftbank key change"}
	}
	return err
}
