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
	// askEvery is how often servers are asked for the bank's keys and for the tokens that were revoked. What they said counts for
	// keysAge: then no token opens anything until one of them answers again.
	askEvery = 5 * time.Second
	keysAge  = 10 * time.Second
	// maxKnown bounds the tokens whose signature is not checked a second time.
	maxKnown = 4096
)

// errNoKeys says that nobody could be asked by what tokens are known.
var errNoKeys = &Error{Code: CodeUnavailable, Message: "cannot verify tokens: no server has sent its keys and revoked tokens for 10 s", Phase: "token", Retryable: true}

// Holder is who shows a token, and what they may do.
type Holder struct {
	Name   string    `json:"name"`
	Rights []string  `json:"rights"`          // read, transfer, accounts, operate: every one that the token has
	Owner  string    `json:"owner,omitempty"` // the rights are for this owner's accounts alone. The caller of Verify holds the token to that
	Until  time.Time `json:"until"`           // the token's end
}

// verifier checks the tokens of others.
type verifier struct {
	mu sync.Mutex
	// guarded by mu
	keys    *keys.Verifier           // nil: no server has told them yet; never changed in place
	known   map[[32]byte]*keys.Token // by the token's SHA-256: those that were good under these keys
	revoked transport.Revocations
	told    time.Time     // when a server last answered
	asked   time.Time     // when servers were asked last
	asking  chan struct{} // closed with the first answer; nil: nobody is asked
	closed  bool
}

// Verify checks a token that somebody shows to this program, which serves others in front of the bank.
// Errors: *Error, ErrUnauthorised with the reason and the next step, ErrUnavailable if no server has told the bank's keys yet, or for
// 10 s which tokens were revoked.
func (c *Client) Verify(token string) (Holder, error) {
	v, now, sum := &c.verifier, time.Now(), sha256.Sum256([]byte(token))
	v.mu.Lock()
	if v.asking == nil && !v.closed && now.Sub(v.asked) >= askEvery {
		v.asked, v.asking = now, make(chan struct{})
		c.view.Go(c.askForKeys)
	}
	if answer := v.asking; answer != nil && now.Sub(v.told) >= keysAge {
		v.mu.Unlock()
		<-answer
		v.mu.Lock()
	}
	bank, known, t := v.keys, v.known, v.known[sum]
	old := time.Since(v.told) >= keysAge
	v.mu.Unlock()
	if bank == nil || old {
		return Holder{}, errNoKeys
	}
	var err error
	if t == nil || !now.Before(t.Until) {
		t, err = bank.Check(token, now) // it takes long: whoever has a good token does not wait for those who try bad ones
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if err == nil {
		err = v.revoked.Check(t)
	}
	if err != nil {
		return Holder{}, &Error{Code: CodeUnauthorised, Message: err.Error(), Phase: "token"}
	}
	if len(known) < maxKnown {
		known[sum] = t // if the keys have changed meanwhile, nobody looks there any more
	}
	return Holder{Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, Until: t.Until}, nil
}

// askForKeys asks every server for the bank's keys and for the tokens that were revoked.
func (c *Client) askForKeys() {
	ctx, cancel := context.WithTimeout(c.view.Context(), conn.DialTimeout)
	defer cancel()
	v := &c.verifier
	answer := v.asking // written before this goroutine began
	first := sync.OnceFunc(func() { close(answer) })
	conn.Gather(ctx, c.latest().topology.Servers(), func(ctx context.Context, s shard.Server) (*wire.HelloReply, error) {
		hello, err := c.view.Hello(ctx, s)
		if err == nil {
			v.take(hello)
			first()
		}
		return hello, err
	})
	first()
	v.mu.Lock()
	v.asking = nil
	if time.Since(v.told) >= askEvery {
		v.asked = time.Now().Add(conn.DialTimeout - askEvery) // nobody answered
	}
	v.mu.Unlock()
}

// take notes what a server has told. A server may be behind the others, so a token that one of them calls revoked stays so.
func (v *verifier) take(hello *wire.HelloReply) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.keys == nil || !slices.Equal(v.keys.Keys, hello.Keys) {
		v.keys, v.known = &keys.Verifier{Bank: hello.Bank, Keys: hello.Keys}, map[[32]byte]*keys.Token{}
	}
	v.revoked.Add(hello.Revoked)
	v.told = time.Now()
}
