package stack

import (
	"context"
	"net/http"
	"time"

	"github.com/stretchr/testify/assert"

	"raftbank/internal/network/keys"
)

// revocationLimit is how long a revoked token may still pay.
const revocationLimit = 10 * time.Second

// A thief keeps trying to pay with tokens that the operator revokes one after another.
type thief struct {
	bank    *bank
	revoked []string // at least revocationLimit ago
	paid    int      // payments before a revocation, which show that the tokens are good
	refused int      // attempts that got 401
}

// run steals tokens until ctx ends.
func (h *thief) run(ctx context.Context) {
	for ctx.Err() == nil && !h.bank.t.Failed() {
		token, claims := h.bank.newToken(keys.Transfer)
		for _, front := range h.bank.fronts {
			if front.send(front.newPayment(token, 1, 1)).status == http.StatusOK {
				h.paid++
			}
		}
		for h.bank.operator.RevokeToken(context.Background(), claims.ID, claims.Until) != nil && ctx.Err() == nil {
			h.tryRevoked()
		}
		// It is tried again at the very end of the limit, and the previous token until then.
		limit := time.After(revocationLimit)
		h.tryRevoked()
		<-limit
		if ctx.Err() == nil {
			h.revoked = append(h.revoked, token)
			h.tryRevoked()
		}
	}
}

// tryRevoked tries the newest revoked token at every client server, a few times.
func (h *thief) tryRevoked() {
	if len(h.revoked) == 0 {
		return
	}
	token := h.revoked[len(h.revoked)-1]
	for range 4 {
		for _, front := range h.bank.fronts {
			h.try(front, token)
		}
		pass(time.Second)
	}
}

func (h *thief) try(front *clientServer, token string) {
	r := front.send(front.newPayment(token, 1, 1))
	if r.status == http.StatusUnauthorized {
		h.refused++
		return
	}
	// Any other failure would mean that the payment has passed the check of its token.
	assert.Equal(h.bank.t, http.StatusServiceUnavailable, r.status, "a revoked token: %v", r)
	assert.Regexp(h.bank.t, "^cannot (verify tokens|tell whether the token is revoked)", r.Detail)
}
