package client

import (
	"context"
	"errors"
)

// Refuser is what RefuseMissing needs from a client. *Client implements it.
type Refuser interface {
	Refuse(ctx context.Context, id ID, why Reason) (Result, error)
}

// RefuseMissing makes a refusal final if its cause is ErrNoAccount, ErrNoHold or ErrNoPayment, by
// using up the id of the request that was not sent. Otherwise a copy of the request could still move
// money once the account, the hold or the payment exists.
//
// It returns the error to report for the request. That is cause itself if the refusal is now final
// or has another reason, ErrIDConflict if money has moved under the id, and otherwise the error of
// Client.Refuse.
func RefuseMissing(ctx context.Context, c Refuser, id ID, cause error) error {
	var e *Error
	if !errors.As(cause, &e) || e.Reason != ReasonNoAccount && e.Reason != ReasonNoHold && e.Reason != ReasonNoPayment {
		return cause
	}
	switch r, err := c.Refuse(ctx, id, e.Reason); {
	case errors.Is(err, ErrCommitted):
		conflict := Result{Transfer: Transfer{ID: id}, Outcome: Aborted, Reason: ReasonIDConflict}
		return conflict.Err()
	case err != nil && r.Outcome != Aborted:
		return err
	}
	return cause
}
