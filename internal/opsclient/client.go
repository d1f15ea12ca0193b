package opsclient

import (
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/client/admin"
	"raftbank/internal/client/audit"
	"raftbank/internal/client/backups"
	"raftbank/internal/client/balances"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/inspect"
	"raftbank/internal/client/internals"
	"raftbank/internal/client/tokens"
)

// Client is a public client with the methods that only raftbank's own programs call.
type Client struct {
	*client.Client
	tools // one level deeper, so that the public client's Audit, Grow and others take precedence
	view  *conn.View
}

type tools struct {
	inspect.Inspector
	audit.Auditor
	admin.Operator
	backups.Copier
	balances.Reader
	decimals.Table
	*tokens.Verifier
	private
}

// private lists the methods that package client has, but does not export. They are documented there.
type private interface {
	BalanceAt(ctx context.Context, v *conn.View, server int, a client.Account) (client.AccountBalance, error)
	CachedName(a client.Account) string
	OwnerOf(ctx context.Context, a client.Account) (string, error)
	AccountTypes(ctx context.Context) (map[string]client.AccountType, error)
	CheckFreeze(v client.Settings, now client.AccountInfo) error
	CheckEffectiveDate(ctx context.Context, date string) error
	RefuseMissing(ctx context.Context, id client.ID, cause error) error
	SearchCurrency(ctx context.Context, q client.SearchQuery) (client.Currency, error)
	Owed(ctx context.Context, at time.Time) (map[client.Currency]string, error)
}

// Wrap adds the tools to a client. They use its connections and caches. Only Verify keeps state of
// its own, so a program that calls it should wrap its client once, and close the result.
func Wrap(c *client.Client) *Client {
	p := internals.Of(c)
	view := p.View()
	return &Client{Client: c, view: view, tools: tools{
		Inspector: inspect.Inspector{View: view},
		Auditor:   audit.Auditor{View: view},
		Operator:  p.Operator(),
		Copier:    backups.Copier{View: view},
		Reader:    p.Balances(),
		Table:     p.Currencies(),
		Verifier:  tokens.NewVerifier(view),
		private:   p,
	}}
}

// BankID returns the id of the bank that the client has reached most recently, or zeros if it has
// reached no server. A restore changes the id.
func (c *Client) BankID() string { return fmt.Sprintf("%x", c.view.Bank()) }

// Open is client.OpenWith followed by Wrap.
func Open(ctx context.Context, servers string, o client.Options) (*Client, error) {
	c, err := client.OpenWith(ctx, servers, o)
	if err != nil {
		return nil, err
	}
	return Wrap(c), nil
}

// Close closes the client.
func (c *Client) Close() error {
	c.Verifier.Stop()
	return c.Client.Close()
}
