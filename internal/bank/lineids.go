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
	"fmt"
	"math/big"
	"slices"
	"strings"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/ownership"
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

// IsRowNumber reports whether an id is only a number, and so names no line on its own.
func IsRowNumber(id string) bool {
	_, number := asNumber(id)
	return number
}

// LineIDKey is the key of the metadata that has a line's id.
const LineIDKey = "line_id"

// Line returns the newest payment of a line with an id, or else the latest attempt to pay one, or nil.
// Its outcome is empty while it is undecided. It needs every cluster.
func (f Files) Line(ctx context.Context, id string) (*client.Result, error) {
	lines, err := f.lines(ctx, id)
	if err != nil || len(lines) == 0 {
		return nil, err
	}
	return &lines[0], nil
}

// lines returns what all batches have sent under an id: first the payments, newest first, then the
// undecided transfers, and then refusals. A transfer may have only its key and accounts. After an
// error, the list is incomplete.
func (f Files) lines(ctx context.Context, id string) ([]client.Result, error) {
	chains, err := f.Follow(ctx, []Attempt{{First: FileID(LineKey(id))}})
	if err != nil {
		return nil, err
	}
	shared := cmp.Or(chains[0].Sent, chains[0].Refusal)
	seen, err := f.markedAt(ctx, []client.ID{SeenMarker(LineKey(id))})
	if err != nil || shared == nil && seen[0].IsZero() {
		return nil, err
	}
	// A batch with ids of its own derives its keys from its name, so only a search finds them.
	lines, err := f.searchLines(ctx, id, false)
	if err == nil && len(lines) == 0 && shared == nil {
		lines, err = f.searchLines(ctx, id, true)
	}
	if shared != nil {
		lines = append(lines, *shared)
	}
	if err != nil {
		return lines, err
	}
	if len(lines) == 0 { // it is unsent, was erased, had no account, or was sent by release 0.11.0
		return nil, &client.Error{Code: client.CodeRefused, Message: fmt.Sprintf(
			"a batch that ran with --again has a line with the id %s, but no transfer stores that id. To see its outcome, run that batch with --dry-run", id)}
	}
	rank := map[client.Outcome]int{client.Committed: -1, client.Aborted: 1}
	slices.SortStableFunc(lines, func(a, b client.Result) int { return cmp.Compare(rank[a.Outcome], rank[b.Outcome]) })
	return lines, nil
}

// searchLines returns the lines that store an id, newest first. declined is as in client.SearchQuery.
func (f Files) searchLines(ctx context.Context, id string, declined bool) (lines []client.Result, err error) {
	q := client.SearchQuery{Metadata: map[string]string{LineIDKey: id}, Declined: declined}
	for {
		page, err := f.bank.client.Search(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, t := range page.Transfers {
			isSingle := t.Note.ID != "" || !t.RefundOf.IsZero() || t.Actor.By == ownership.ActorName // anyone can set metadata
			if isSingle || len(t.Parts) != 1 {
				continue
			}
			line := client.Result{Transfer: client.Transfer{ID: t.Key, From: t.Parts[0].From, To: t.Parts[0].To}}
			if t.Outcome != client.Undecided {
				line.Outcome = t.Outcome
			}
			lines = append(lines, line)
		}
		if page.Next == "" {
			return lines, nil
		}
		q.Cursor = page.Next
	}
}

// lineInstead returns the key of the line that an id names, or zero. Call it if no single transfer
// was sent under the id. blocked says that the id is cancelled, which a refused line does not change.
func (f Files) lineInstead(ctx context.Context, id string, blocked bool) (client.ID, error) {
	if IsRowNumber(id) || f.who.needBankWide(rightRead) != nil {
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
	lines, incomplete := f.lines(ctx, id.Text)
	if len(lines) == 0 || lines[0].Outcome == client.Aborted {
		return id.Key, incomplete
	}
	own, err := f.transfers().Probe(ctx, id.Key)
	if err != nil || own[0].Other != nil {
		return id.Key, err
	}
	accounts, _, err := f.FindEach(ctx, []string{from, to})
	for _, line := range lines {
		if line.Outcome != client.Aborted && slices.Equal(accounts, []client.Account{line.Transfer.From, line.Transfer.To}) {
			return line.Transfer.ID, nil
		}
	}
	return id.Key, cmp.Or(err, incomplete)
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
