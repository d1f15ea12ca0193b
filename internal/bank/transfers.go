package bank

import (
	"context"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Transfers is for callers that know transfers as the clusters do, by their keys and account
// numbers. Keys are not separated by owner, so the caller must have none. The Bank's observer does
// not get the results. Errors: *ForbiddenError, and those of the client.
type Transfers struct {
	bank *Bank
	who  Caller
}

// Transfers returns the transfers as a caller may use them.
func (b *Bank) Transfers(who Caller) Transfers { return Transfers{b, who} }

// Send sends a transfer exactly as it is, if Pay would allow it. It makes no other request.
func (x Transfers) Send(ctx context.Context, t client.Transfer) (client.Result, error) {
	if err := x.who.needBankWide(rightTransfer); err != nil {
		return client.Result{}, err
	}
	if err := x.who.maySet(requestDetails(&t).Terms); err != nil {
		return client.Result{}, err
	}
	var room [client.MaxParts]client.Part
	for _, p := range appendParts(room[:0], &t) {
		if err := x.bank.mayPay(ctx, x.who, p.From); err != nil {
			return client.Result{}, err
		}
	}
	return x.bank.client.Transfer(ctx, t)
}

// RefuseMissing uses up the key of a transfer whose account does not exist. The error is
// client.ErrNoAccount if that has succeeded.
func (x Transfers) RefuseMissing(ctx context.Context, t client.Transfer) (client.Result, error) {
	if err := x.who.needBankWide(rightTransfer); err != nil {
		return client.Result{}, err
	}
	return refuse(ctx, x.bank.client, t, client.ErrNoAccount)
}

// Resolve returns the outcome under a key, and forces one if the transfer is undecided.
func (x Transfers) Resolve(ctx context.Context, key client.ID) (client.Result, error) {
	if err := x.who.needBankWide(rightTransfer); err != nil {
		return client.Result{}, err
	}
	return x.bank.client.Resolve(ctx, key)
}

// Cancel makes sure that no money moves under a key.
func (x Transfers) Cancel(ctx context.Context, key client.ID) (client.Result, error) {
	if err := x.who.needBankWide(rightTransfer); err != nil {
		return client.Result{}, err
	}
	return x.bank.client.Cancel(ctx, key)
}

// LookUp compares transfers with what the bank has under their keys.
func (x Transfers) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	if err := x.who.needBankWide(rightRead); err != nil {
		return nil, err
	}
	return x.bank.client.LookUp(ctx, ts)
}

// Probe is LookUp for bare keys. A transfer under one is reported as Other, even if it is
// unfinished, and a cancellation as an aborted Result.
func (x Transfers) Probe(ctx context.Context, keys ...client.ID) ([]client.Known, error) {
	anyAccount := client.Account(shard.InSeries(1, 1)) // every cluster records a cancellation
	ts := make([]client.Transfer, len(keys))
	for i, key := range keys {
		ts[i] = client.Transfer{ID: key, From: client.World, To: anyAccount, Currency: "XXX"}
	}
	return x.LookUp(ctx, ts)
}

// Note returns the text that is stored under a key.
func (x Transfers) Note(ctx context.Context, key client.ID) (client.Note, error) {
	if err := x.who.needBankWide(rightRead); err != nil {
		return client.Note{}, err
	}
	record, err := x.bank.client.GetTransfer(ctx, key)
	return client.ParseNote(record.Text), err
}

// HasPaid reports whether a transfer has committed under a key. It waits for at most a second.
func (x Transfers) HasPaid(ctx context.Context, key client.ID) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	known, err := x.Probe(ctx, key)
	if err != nil {
		return false, err
	}
	return known[0].Other != nil && known[0].Other.Outcome == client.Committed, nil
}

// IsUsed reports whether a look-up has found anything under its key.
func IsUsed(k client.Known) bool { return k.Other != nil || k.Result.Outcome != "" }

// AbsentSomewhere reports whether a cluster answers that it has nothing under a key. Unlike Probe,
// it does not need every cluster.
func (x Transfers) AbsentSomewhere(ctx context.Context, key client.ID) (bool, error) {
	if err := x.who.needBankWide(rightRead); err != nil {
		return false, err
	}
	r, err := partialRecord(ctx, x.bank.client, key)
	return slices.ContainsFunc(r.Shards, func(s api.ShardTransfer) bool { return s.Up && s.State == "none" }), err
}

// partialRecord returns what the clusters that answer have recorded under a key.
func partialRecord(ctx context.Context, c Client, key client.ID) (client.TransferRecord, error) {
	r, err := c.GetTransfer(ctx, key)
	if r.Error != nil {
		return r, nil
	}
	return r, err
}
