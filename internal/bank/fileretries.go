package bank

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"

	"raftbank/client"
)

// Attempt is one of the ids under which a line of a file can be paid. They form a chain, which begins
// with the id that the line's first batch gave it. At most one of them commits, provided that
// UseUpEarlier succeeds before anything is sent under an Attempt.
type Attempt struct {
	First  client.ID
	Number int // 0 for First itself
}

// ID returns the attempt's id. Later releases must derive the same one.
func (a Attempt) ID() client.ID {
	if a.Number == 0 {
		return a.First
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank file-transfer attempt\x00%s\x00%d", a.First, a.Number))
	return client.ID(sum[:16])
}

// Chain is what the bank has recorded under the attempts of a line.
type Chain struct {
	// Attempt is the one that has committed, or else the first that may still commit.
	Attempt
	// Sent is the committed or unfinished transfer under Attempt, or nil if that id is unused.
	Sent *client.Result
	// Refusal is the result of the attempt before it, or nil if none is recorded.
	Refusal *client.Result
	// Blank says that some attempt is used up, but that the bank has not stored which transfer it refused.
	Blank bool
}

// Paid reports whether an attempt has committed.
func (c *Chain) Paid() bool { return c.Sent != nil && c.Sent.Outcome == client.Committed }

// Follow returns the chains of some lines, and changes nothing. The attempts before each given one
// count as refused unless they have committed, which they can after a restore.
func (f Files) Follow(ctx context.Context, from []Attempt) ([]Chain, error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return nil, err
	}
	chains := make([]Chain, len(from))
	open := make([]int, len(from))
	for i := range from {
		chains[i].First = from[i].First
		open[i] = i
	}
	for len(open) > 0 {
		ids := make([]client.ID, len(open))
		for n, i := range open {
			ids[n] = chains[i].ID()
		}
		known, err := f.transfers().Probe(ctx, ids...)
		if err != nil {
			return nil, err
		}
		var further []int
		for n, i := range open {
			if chains[i].advance(&known[n], from[i].Number) {
				further = append(further, i)
			}
		}
		open = further
	}
	return chains, nil
}

// advance records the probe of the current attempt, and reports whether it has led to the next.
func (c *Chain) advance(k *client.Known, atLeast int) bool {
	result := cmp.Or(k.Other, &k.Result)
	switch {
	case result.Outcome == client.Aborted:
		c.Refusal = result
		c.Blank = c.Blank || k.Other == nil || k.Other.Transfer.From == 0
	case result.Outcome != client.Committed && c.Number < atLeast:
		c.Refusal = nil
	default:
		c.Sent = k.Other
		return false
	}
	c.Number++
	return true
}

// UseUpEarlier makes sure that no attempt before a can ever commit. Its refusal is not enough: that
// binds only its own clusters, and a corrected line may involve others. After an error, the result is
// that of the Cancel that failed. The error is client.ErrCommitted if the line has been paid.
func (f Files) UseUpEarlier(ctx context.Context, a Attempt) (client.Result, error) {
	if err := f.who.needBankWide(rightTransfer); err != nil {
		return client.Result{}, err
	}
	for number := range a.Number {
		if result, err := f.transfers().Cancel(ctx, Attempt{a.First, number}.ID()); err != nil {
			return result, err
		}
	}
	return client.Result{}, nil
}

// MarkTaken records that a chain is retried from its original file, which may pay another line under it
// than the one that was refused. A rejected file of an earlier release must then leave it alone.
func (f Files) MarkTaken(ctx context.Context, first client.ID) error {
	_, err := f.transfers().Cancel(ctx, takenMarker(first))
	return err
}

// Taken reports for each of some chains whether MarkTaken was called.
func (f Files) Taken(ctx context.Context, firsts []client.ID) ([]bool, error) {
	markers := make([]client.ID, len(firsts))
	for i, first := range firsts {
		markers[i] = takenMarker(first)
	}
	known, err := f.transfers().Probe(ctx, markers...)
	taken := make([]bool, len(known))
	for i := range known {
		taken[i] = IsUsed(known[i])
	}
	return taken, err
}

func takenMarker(first client.ID) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank file-transfer taken\x00%s", first))
	return client.ID(sum[:16])
}
