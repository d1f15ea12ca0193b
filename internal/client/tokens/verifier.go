package tokens

import (
	"cmp"
	"crypto/sha256"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
)

// maxVerifiedTokens bounds the cache of tokens whose signatures have been checked.
const maxVerifiedTokens = 4096

// errNoKeys is the error of Verify while it has no recent keys and revocations.
var errNoKeys = &api.Error{Code: api.CodeUnavailable, Message: "cannot verify tokens: no server has sent its keys and revoked tokens for 10 s", Phase: "token", Retryable: true}

// Holder is the identity and the rights that a valid token proves.
type Holder struct {
	Name   string   `json:"name"`
	Rights []string `json:"rights"` // all of its rights, including implied ones, such as "read" and "transfer"
	// Owner, if set, limits the rights to this owner's accounts. Package bank enforces that.
	Owner string    `json:"owner,omitempty"`
	Until time.Time `json:"until"` // the token's expiry
	// PaysFrom, if set, is an account from which the holder may pay customers without the right
	// transfer, and UpTo the limit of one such transfer, such as "20.00 EUR". Servers grant nothing
	// for them.
	PaysFrom string `json:"pays_from,omitempty"`
	UpTo     string `json:"up_to,omitempty"`
}

// UnconfirmedTokenError is the ErrUnavailable of Verify for a validly signed token that may have been
// revoked. Its holder may be shown the bank's status, but no account.
type UnconfirmedTokenError struct {
	Holder Holder
	Err    *api.Error
}

// Error implements error.
func (e *UnconfirmedTokenError) Error() string { return e.Err.Error() }

// Unwrap returns e.Err.
func (e *UnconfirmedTokenError) Unwrap() error { return e.Err }

// Verifier checks the tokens of one bank. It is safe for concurrent use.
type Verifier struct {
	view  *conn.View
	lists *tokenLists
}

// NewVerifier returns a Verifier that asks the servers over a client's connections. It sends nothing
// before the first call of Verify.
func NewVerifier(view *conn.View) *Verifier { return &Verifier{view, newTokenLists()} }

// Stop keeps further requests from starting. Call it before the client is closed.
func (v *Verifier) Stop() { v.lists.close() }

// Verify checks a token that a caller has presented to this program, and returns its holder. It is
// for programs that serve requests in front of the bank, as the HTTP API does. It checks the token
// locally, with keys and revocations that it refreshes every 5 s over the client's open connections.
//
// Only a leader is sure to know all revocations. If none has answered in the last 10 s, Verify waits
// for one as a payment would: for up to 3 s, and with Options.FailFast only while the client is Ready.
//
// Errors: ErrUnauthorised, whose message gives the reason and the next step; an
// *UnconfirmedTokenError for a valid token if no leader has answered; ErrUnavailable for any other
// token if no server has.
func (v *Verifier) Verify(token string) (Holder, error) {
	l, sum := v.lists, sha256.Sum256([]byte(token))
	l.mu.Lock()
	now := l.refresh(v.view)
	bank, known, t := l.keys, l.known, l.known[sum]
	l.mu.Unlock()
	if bank == nil {
		return Holder{}, errNoKeys
	}
	var err error
	if t == nil || !now.Before(t.Until) {
		t, err = bank.Check(token, now) // slow, so outside the lock: invalid tokens must not delay valid ones
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		err = l.revoked.Check(t)
	}
	if err != nil && now.Sub(l.answeredAt) >= keysMaxAge { // the bank may have a new key by now
		return Holder{}, errNoKeys
	}
	if err != nil {
		return Holder{}, &api.Error{Code: api.CodeUnauthorised, Message: err.Error(), Phase: "token"}
	}
	if len(known) < maxVerifiedTokens {
		known[sum] = t // harmless if the keys have changed meanwhile: l.known is then another map
	}
	holder := Holder{Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, Until: t.Until, PaysFrom: t.PaysFrom, UpTo: t.UpTo}
	if !l.confirms(now) {
		return Holder{}, &UnconfirmedTokenError{holder, v.unconfirmed()}
	}
	return holder, nil
}

// unconfirmed returns the error of a token check without a leader, with the session's explanation.
func (v *Verifier) unconfirmed() *api.Error {
	why := "no leader has answered"
	if unready := v.view.Unready(); unready != nil {
		why = cmp.Or(unready.Detail, unready.Message)
	}
	return &api.Error{Code: api.CodeUnavailable, Message: "cannot tell whether the token is revoked: " + why, Phase: "token", Retryable: true}
}
