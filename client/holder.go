package client

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

const (
	// keysRefreshEvery is how often Verify asks the servers for the bank's keys and revoked tokens.
	// An answer is valid for keysMaxAge. After that, Verify accepts no token until a server answers
	// again.
	keysRefreshEvery = 5 * time.Second
	keysMaxAge       = 10 * time.Second
	// maxVerifiedTokens bounds the cache of tokens whose signatures have been checked.
	maxVerifiedTokens = 4096
)

// errNoKeys is the error of Verify while it has no recent keys and revocations.
var errNoKeys = &Error{Code: CodeUnavailable, Message: "cannot verify tokens: no server has sent its keys and revoked tokens for 10 s", Phase: "token", Retryable: true}

// Holder is the identity and the rights that a valid token proves.
type Holder struct {
	Name   string   `json:"name"`
	Rights []string `json:"rights"` // all of its rights, including implied ones, such as "read" and "transfer"
	// Owner, if set, limits the rights to this owner's accounts. The caller of Verify must enforce
	// that, for example with a Gateway.
	Owner string    `json:"owner,omitempty"`
	Until time.Time `json:"until"` // the token's expiry
}

// verifier is the state of Client.Verify.
type verifier struct {
	mu sync.Mutex
	// guarded by mu
	keys       *keys.Verifier           // nil until a server has answered; replaced, never modified
	known      map[[32]byte]*keys.Token // tokens that are valid under keys, by their SHA-256
	revoked    transport.Revocations
	answeredAt time.Time     // when a server last answered
	askedAt    time.Time     // when the last refresh began; earlier after a failure, to retry sooner
	asking     chan struct{} // closed at the first answer or when all have failed; nil unless a refresh is running
	closed     bool
}

// Verify checks a token that a caller has presented to this program, and returns its holder. It is
// for programs that serve requests in front of the bank, as the HTTP API does. It checks the token
// locally, with keys and revocations that it refreshes from the servers every 5 s.
//
// Errors: ErrUnauthorised, whose message gives the reason and the next step; ErrUnavailable if no
// server has sent the keys and revocations in the last 10 s.
func (c *Client) Verify(token string) (Holder, error) {
	v, now, sum := &c.verifier, time.Now(), sha256.Sum256([]byte(token))
	v.mu.Lock()
	if v.asking == nil && !v.closed && now.Sub(v.askedAt) >= keysRefreshEvery {
		v.askedAt, v.asking = now, make(chan struct{})
		c.view.Go(c.askForKeys)
	}
	if answer := v.asking; answer != nil && now.Sub(v.answeredAt) >= keysMaxAge {
		v.mu.Unlock()
		<-answer
		v.mu.Lock()
	}
	bank, known, t := v.keys, v.known, v.known[sum]
	old := time.Since(v.answeredAt) >= keysMaxAge
	v.mu.Unlock()
	if bank == nil || old {
		return Holder{}, errNoKeys
	}
	var err error
	if t == nil || !now.Before(t.Until) {
		t, err = bank.Check(token, now) // slow, so outside the lock: invalid tokens must not delay valid ones
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if err == nil {
		err = v.revoked.Check(t)
	}
	if err != nil {
		return Holder{}, &Error{Code: CodeUnauthorised, Message: err.Error(), Phase: "token"}
	}
	if len(known) < maxVerifiedTokens {
		known[sum] = t // harmless if the keys have changed meanwhile: v.known is then another map
	}
	return Holder{Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, Until: t.Until}, nil
}

// askForKeys asks every server for the bank's keys and revoked tokens.
func (c *Client) askForKeys() {
	ctx, cancel := context.WithTimeout(c.view.Context(), conn.DialTimeout)
	defer cancel()
	v := &c.verifier
	answer := v.asking // written before this goroutine began
	first := sync.OnceFunc(func() { close(answer) })
	conn.Gather(ctx, c.latest().topology.Servers(), func(ctx context.Context, s shard.Server) (*wire.HelloReply, error) {
		hello, err := c.view.Hello(ctx, s)
		if err == nil {
			v.update(hello)
			first()
		}
		return hello, err
	})
	first()
	v.mu.Lock()
	v.asking = nil
	if time.Since(v.answeredAt) >= keysRefreshEvery {
		v.askedAt = time.Now().Add(conn.DialTimeout - keysRefreshEvery) // no server answered: retry sooner than usual
	}
	v.mu.Unlock()
}

// update stores the keys and revocations from a server's reply to the handshake. That server may
// lag behind the others, so revocations are only added, never removed.
func (v *verifier) update(hello *wire.HelloReply) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.keys == nil || !slices.Equal(v.keys.Keys, hello.Keys) {
		v.keys, v.known = &keys.Verifier{Bank: hello.Bank, Keys: hello.Keys}, map[[32]byte]*keys.Token{}
	}
	v.revoked.Add(hello.Revoked)
	v.answeredAt = time.Now()
}
