package client

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// Credential is a token that can be replaced while clients use it, for programs that run longer
// than a token is valid. Pass it to Options.WithCredential. It is safe for concurrent use, and
// several clients of one bank may share it.
type Credential struct {
	current atomic.Pointer[presented]
}

// presented is one token of a Credential, with the servers' responses to it.
type presented struct {
	text    string
	claims  *keys.Token
	refusal atomic.Pointer[Error] // nil unless the bank refuses the token

	mu sync.Mutex
	// guarded by mu
	replaced bool
	conns    map[*presentedConn]struct{} // open connections
	answers  map[string]error            // the latest handshake by address; nil: accepted
	addrs    map[shard.ServerID]string   // where each server last accepted the token
}

// NewCredential returns a credential that starts with the given token.
//
// Errors: ErrUnauthorised if the text is not a token.
func NewCredential(token string) (*Credential, error) {
	c := &Credential{}
	if err := c.Replace(token); err != nil {
		return nil, err
	}
	return c, nil
}

// WithCredential returns options that take their token from c instead of the field Token.
func (o Options) WithCredential(c *Credential) Options {
	o.Token, o.credential = c.Token(), c
	o.dial = func(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
		p := c.current.Load()
		return p.dial(ctx, addr, conn.DialWith(p.text))
	}
	return o
}

// Replace switches to another token. Clients reconnect with it, and resend calls in progress as
// after any lost connection. Only the token's form is checked here; the servers check the rest.
//
// Errors: ErrUnauthorised if the text is not a token; the previous token then stays in use.
func (c *Credential) Replace(token string) error {
	token = keys.Clean(token)
	claims, err := keys.ParseUnverified(token)
	if err != nil {
		return conn.Unauthorised(conn.NotAuthorised+err.Error(), "open")
	}
	old := c.current.Swap(&presented{text: token, claims: claims, conns: map[*presentedConn]struct{}{}, answers: map[string]error{},
		addrs: map[shard.ServerID]string{}})
	if old == nil {
		return nil
	}
	old.mu.Lock()
	old.replaced = true
	conns := slices.Collect(maps.Keys(old.conns))
	old.mu.Unlock()
	for _, nc := range conns { // servers would keep applying the old token's rights to them
		nc.Close()
	}
	return nil
}

// Token returns the current token.
func (c *Credential) Token() string { return c.current.Load().text }

// Describe returns the name and expiry that the current token claims.
func (c *Credential) Describe() (name string, until time.Time) {
	t := c.current.Load().claims
	return t.Name, t.Until
}

// Refused returns an ErrUnauthorised with the reason if the bank refuses the current token, and
// nil otherwise. It sends nothing: it reports whether, on the latest attempts to connect, at least
// one server refused the token and none accepted it.
func (c *Credential) Refused() error {
	if e := c.current.Load().refusal.Load(); e != nil {
		return e
	}
	return nil
}

// dial connects, and records the server's response to the token.
func (p *presented) dial(ctx context.Context, addr string, dial conn.DialFunc) (conn.Link, wire.HelloReply, error) {
	nc, hello, err := dial(ctx, addr)
	p.record(addr, hello.Server, err)
	if err != nil {
		return nil, hello, err
	}
	tracked := &presentedConn{Link: nc, token: p}
	p.mu.Lock()
	p.conns[tracked] = struct{}{}
	replaced := p.replaced
	p.mu.Unlock()
	if replaced { // during the handshake; the client sees a lost connection and dials again
		tracked.Close()
	}
	return tracked, hello, nil
}

// record notes the result of a handshake. The token counts as refused only if no server accepts it,
// because a single server may have a different key from the rest.
func (p *presented) record(addr string, server shard.ServerID, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil { // if the server has moved, its previous address is not dialled again
		delete(p.answers, p.addrs[server])
		p.addrs[server] = addr
	}
	if why := conn.TokenRefusal(err); err == nil || why != nil {
		p.answers[addr] = why
	} else if p.answers[addr] == nil { // an unreachable server no longer vouches for the token
		delete(p.answers, addr)
	}
	var refusal *Error
	for _, server := range slices.Sorted(maps.Keys(p.answers)) {
		if p.answers[server] == nil {
			refusal = nil
			break
		}
		refusal = conn.Unauthorised(p.answers[server].Error(), "open")
	}
	p.refusal.Store(refusal)
}

// presentedConn is a connection that ends when its token is replaced.
type presentedConn struct {
	conn.Link
	token *presented
}

// Close implements conn.Link.
func (c *presentedConn) Close() error {
	c.token.mu.Lock()
	delete(c.token.conns, c)
	c.token.mu.Unlock()
	return c.Link.Close()
}
