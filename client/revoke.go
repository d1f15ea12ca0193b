package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftbank/internal/core/ledger"
)

// RevokeToken ends a token before its time, by its id. Every cluster keeps the order in its log, and refuses the token from then on.
// A program that serves others in front of the bank does within 10 s. until is the token's end. Once more changes nothing.
// Errors: ErrClosed, *Error: one that can be retried names the clusters that do not know of it yet.
func (c *Client) RevokeToken(ctx context.Context, id string, until time.Time) error {
	lack, err := c.view.ChangeAll(ctx, ledger.Revocation{Token: id, Until: until.Unix()}.Change())
	var e *Error
	switch {
	case len(lack) > 0 && errors.As(err, &e):
		told := *e
		told.Message = fmt.Sprintf("the revocation has not reached %s, where the token may still be accepted: %s", strings.Join(lack, " and "), e.Message)
		return &told
	case errors.As(err, &e) && e.Reason == ReasonFull:
		return &Error{Code: CodeRefused, Phase: "change", Message: fmt.Sprintf("the limit of %d revoked tokens has been reached", ledger.MaxRevoked),
			Hint: "rotate the bank's key, which invalidates all existing tokens: raftbank key change"}
	}
	return err
}
