package client

import (
	"context"
	"slices"
	"strconv"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

// A change of settings has no id. Once another change has followed it, its retry looks like another
// caller's late request for the same settings. Reporting success could make that caller believe
// that an open account is frozen. So both are refused, and the refusal says whether the history has
// such a change.

// CauseOvertaken is the cause of a refused change of an account, of the books or of a hold's expiry,
// if an earlier copy of it may have been applied before another change. Read the current state.
const CauseOvertaken = api.CauseOvertaken

// overtakenIf gives a refusal CauseOvertaken if an earlier copy may have been applied.
func overtakenIf(mayBeApplied bool, e *Error) *Error {
	if !mayBeApplied || e.Cause == CauseOvertaken {
		return e
	}
	marked := *e
	marked.Cause = CauseOvertaken
	marked.Message += " (if this change was sent before, it may have been applied and then replaced)"
	return &marked
}

// mayHaveApplied reports whether the settings, which were refused for their version, may have made
// the next version. It is true if the history cannot be read.
func (v *Settings) mayHaveApplied(ctx context.Context, c *Client, a Account) bool {
	now, err := c.Balance(ctx, a)
	if err != nil {
		return true
	}
	if uint64(now.Version) <= uint64(v.Version)+1 { // a copy of the newest change is not refused
		return false
	}
	changes, _, err := c.AccountChanges(ctx, a, ChangesQuery{After: strconv.FormatUint(uint64(v.Version)+2, 10), Limit: 1})
	if err != nil {
		return true
	}
	// Callers fill in the current value of a setting that they do not mean to change.
	next := &changes[0]
	p := AccountPatch{MaxBalance: v.MaxBalance, RemoveMaxBalance: v.RemoveMaxBalance, ClearMetadata: v.Metadata != nil}
	if v.State != now.State || v.State == next.State {
		p.State = &v.State
	}
	if v.CreditLine != now.CreditLine || v.CreditLine == next.CreditLine {
		p.CreditLine = &v.CreditLine
	}
	return p.mayHaveMade(*next)
}

// changeLister is the part of Client that reads an account's versions.
type changeLister interface {
	AccountChanges(ctx context.Context, a Account, q ChangesQuery) ([]AccountChange, string, error)
}

// mayHaveApplied reports whether the patch may have made any version of an account. It is true if
// one request cannot read them all.
func (p *AccountPatch) mayHaveApplied(ctx context.Context, c AccountChanger, a Account) bool {
	lister, ok := c.(changeLister)
	if !ok {
		return true
	}
	changes, next, err := lister.AccountChanges(ctx, a, ChangesQuery{})
	return err != nil || next != "" || slices.ContainsFunc(changes, p.mayHaveMade)
}

// mayHaveMade reports whether a version has what the patch sets, and changed nothing else. Earlier
// metadata is erased, so it cannot be compared.
func (p *AccountPatch) mayHaveMade(c AccountChange) bool {
	changed := func(setting string) bool { return slices.Contains(c.Changed, setting) }
	switch {
	case c.Version == 0, p.setsMetadata() != changed("metadata"):
		return false
	case p.State == nil && changed("state"), p.State != nil && *p.State != c.State:
		return false
	case p.CreditLine == nil && changed("credit_line"), p.CreditLine != nil && *p.CreditLine != c.CreditLine:
		return false
	case p.MaxBalance != nil:
		return c.MaxBalance == p.MaxBalance.String()
	case p.RemoveMaxBalance:
		return c.MaxBalance == ""
	}
	return !changed("max_balance")
}

// mayHaveApplied reports whether the extension's expiry is between a hold's first and its current one.
func (q *Extension) mayHaveApplied(ctx context.Context, c *Client, h *HoldInfo) bool {
	if q.End.Unix() > h.End {
		return false
	}
	placed, err := follow(c, func(c *Client) (ShardTransfer, error) {
		home, _ := c.routes.Shard(shard.Account(h.Payer()))
		return c.askTransfer(ctx, home, 0, q.Hold)
	})
	return err != nil || int64(placed.UserData) < q.End.Unix()
}
