package bank

// This file lets other requests find the line of a payment file by the cell in its id column.
//
// The ids of files are separate from those of single transfers; see FileID. A text therefore names
// a line only if no single transfer was sent under it. A number never does so on its own: files
// number their rows and payees, and a program that asks about its order 17 must not hear that row 17
// was paid. A caller with an owner has its own ids, so its texts name no line either.

import (
	"cmp"
	"context"
	"errors"
	"math/big"
	"slices"
	"strings"

	"raftbank/api"
	"raftbank/client"
)

// LineKey returns a line's id in a form that survives a spreadsheet, which saves 007 as 7.
func LineKey(id string) string {
	if n, ok := asNumber(id); ok {
		return n.String()
	}
	return id
}

func asNumber(id string) (*big.Int, bool) {
	return new(big.Int).SetString(strings.TrimSuffix(id, ".0"), 10)
}

// Line returns the latest attempt to pay the line with an id, or nil if there is none. Its outcome is
// empty while it is undecided. It needs every cluster.
func (f Files) Line(ctx context.Context, id string) (*client.Result, error) {
	chains, err := f.Follow(ctx, []Attempt{{First: FileID(LineKey(id))}})
	if err != nil {
		return nil, err
	}
	return cmp.Or(chains[0].Sent, chains[0].Refusal), nil
}

// lineInstead returns the key of the line that an id names, or zero. Call it if no single transfer
// was sent under the id. blocked says that the id is cancelled, which a refused line does not change.
func (f Files) lineInstead(ctx context.Context, id string, blocked bool) (client.ID, error) {
	_, number := asNumber(id)
	if number || f.who.needBankWide(rightRead) != nil {
		return client.ID{}, nil
	}
	line, err := f.Line(ctx, id)
	if line == nil || blocked && line.Outcome == client.Aborted {
		return client.ID{}, err
	}
	return line.Transfer.ID, nil
}

// PaymentKey returns the key under which to send a payment between two accounts. That is id.Key,
// unless it is unused and a file has paid, or is paying, the same id between the same accounts. Under
// that line's key, the bank treats the payment like any other repeat. After an error, it is id.Key.
func (f Files) PaymentKey(ctx context.Context, id ID, from, to string) (client.ID, error) {
	line, err := f.Line(ctx, id.Text)
	if line == nil || line.Outcome == client.Aborted {
		return id.Key, err
	}
	own, err := f.transfers().Probe(ctx, id.Key)
	if err != nil || own[0].Other != nil {
		return id.Key, err
	}
	accounts, _, err := f.FindEach(ctx, []string{from, to})
	if !slices.Equal(accounts, []client.Account{line.Transfer.From, line.Transfer.To}) {
		return id.Key, err
	}
	return line.Transfer.ID, nil
}

// ResolveID is Resolve for an id that may name a line. The result has the key that it is about.
func (x Transfers) ResolveID(ctx context.Context, id ID) (client.Result, error) {
	r, err := x.Resolve(ctx, id.Key)
	r.Transfer.ID = id.Key
	if !isBlocked(&r) && !errors.Is(err, client.ErrNotFound) {
		return r, err
	}
	key, failed := Files(x).lineInstead(ctx, id.Text, isBlocked(&r))
	switch {
	case failed != nil && !isBlocked(&r): // the answer for a cancelled id does not need every cluster
		return client.Result{}, failed
	case key.IsZero():
		return r, err
	}
	r, err = x.Resolve(ctx, key)
	r.Transfer.ID = key
	return r, err
}

// CancelID is Cancel for an id that may name a line. The result has the key that it is about.
func (x Transfers) CancelID(ctx context.Context, id ID) (client.Result, error) {
	r, err := x.Cancel(ctx, id.Key)
	r.Transfer.ID = id.Key
	if err != nil {
		return r, err
	}
	return x.cancelLine(ctx, id.Text, r)
}

// cancelLine continues the successful cancellation of an id with the line that has been sent under it.
// An unsent line needs nothing: a run checks the ids of its lines before it begins to send them.
func (x Transfers) cancelLine(ctx context.Context, id string, cancelled client.Result) (client.Result, error) {
	if !isBlocked(&cancelled) {
		return cancelled, nil
	}
	key, err := Files(x).lineInstead(ctx, id, true)
	if err != nil {
		r := client.Result{Transfer: cancelled.Transfer, Outcome: client.Unknown, Detail: "a file may have paid this id: " + err.Error()}
		return r, r.Err()
	}
	if key.IsZero() {
		return cancelled, nil
	}
	r, err := x.Cancel(ctx, key)
	r.Transfer.ID = key
	return r, err
}

// isBlocked reports whether a result is that of an id which was used up without a transfer.
func isBlocked(r *client.Result) bool { return r.Outcome == client.Aborted && r.Transfer.From == 0 }

// TraceID is Trace for an id that may name a line.
func (b *Bank) TraceID(ctx context.Context, who Caller, id ID) (Trace, error) {
	t, err := b.Trace(ctx, who, id.Key)
	r := &t.Record
	if err != nil || len(r.Parts) > 0 || t.AdjustedHold() != "" || SomeAreSilent(r.Shards) {
		return t, err
	}
	key, err := b.Files(who).lineInstead(ctx, id.Text, r.Outcome == client.Aborted)
	if key.IsZero() {
		return t, err
	}
	return b.Trace(ctx, who, key)
}

// transferOrLine reads the transfer with an id, or else the line that the id names.
func (f Files) transferOrLine(ctx context.Context, id string, read func(context.Context, string) (visibleTransfer, error)) (visibleTransfer, error) {
	t, err := read(ctx, id)
	blocked := err == nil && len(t.Parts) == 0 && !SomeAreSilent(t.Shards)
	if !blocked && !errors.Is(err, client.ErrNotFound) {
		return t, err
	}
	key, failed := f.lineInstead(ctx, id, blocked)
	if key.IsZero() {
		return t, cmp.Or(failed, err)
	}
	return read(ctx, key.String())
}

// SomeAreSilent reports whether a cluster is missing from a record.
func SomeAreSilent(shards []api.ShardTransfer) bool {
	return slices.ContainsFunc(shards, func(s api.ShardTransfer) bool { return !s.Up })
}

// searchOrLine is client.Client.Search, but tries a text that finds nothing as the id of a line.
// Releases up to 0.11.0 did not store these ids. The key also finds retries, whose metadata has it.
func (b *Bank) searchOrLine(ctx context.Context, q client.SearchQuery) (client.SearchPage, error) {
	page, err := b.client.Search(ctx, q)
	text := strings.TrimSpace(q.Text)
	nothing := err == nil && len(page.Transfers) == 0 && page.Next == "" && q.Cursor == ""
	if !nothing || text == "" || q.Owner != "" || page.Incomplete() != nil {
		return page, err
	}
	q.Text = FileID(LineKey(text)).String()
	return b.client.Search(ctx, q)
}
