package loadtest

import (
	"context"
	"encoding/hex"
	"strings"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// ID returns the bank's id in hex, or "" if no server has answered yet.
func (b *Bank) ID() string {
	id := b.id.Load()
	if id == nil {
		return ""
	}
	return hex.EncodeToString(id[:])
}

// RealUse returns a sign that the bank keeps real books, such as "the account ana:eur". It returns
// "" if the bank has only play money and the accounts of earlier loads.
// Errors: those of the client.
func (b *Bank) RealUse(ctx context.Context) (string, error) {
	name, err := b.foreignCustomer(ctx)
	switch {
	case err != nil:
		return "", err
	case name != "":
		return "the account " + name, nil
	case b.topology.Currency != 0:
		return "the founding currency " + b.topology.Currency.String(), nil
	}
	chart, err := b.control.Books().Chart(ctx)
	for _, a := range chart.Accounts {
		builtIn := a.Account == client.World || a.Account == client.Fees || shard.Account(a.Account) == shard.Exchange
		if !builtIn {
			return "the account " + a.Name, nil
		}
	}
	return "", err
}

// foreignCustomer returns the name of an account that no load has opened, or "".
func (b *Bank) foreignCustomer(ctx context.Context) (string, error) {
	for q := (client.AccountQuery{Limit: 1}); ; {
		first, _, err := b.control.Accounts(ctx, q)
		if len(first) == 0 {
			return "", err
		}
		name := first[0].Name
		prefix := strings.TrimRight(strings.TrimSuffix(name, ":eur"), "0123456789")
		if prefix != customerPrefix && prefix != shopPrefix || name >= prefix+"A" {
			return name, nil
		}
		q.After = prefix + "A" // this skips all numbers, of which there can be a million
	}
}
