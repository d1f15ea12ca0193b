package client

import (
	"context"
	"slices"
	"strconv"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

// A change of settings has no id. Once a second change has followed it, a retry of the first change
// cannot be told from another caller's late request for the same settings. Reporting success could
// make that caller believe, for example, that an account is frozen although it has been reopened.
// So both requests are refused, and the refusal has CauseOvertaken if the account's history
// contains a matching change.

// CauseOvertaken is the cause of a refused change of an account, of the books or of a hold's
// expiry. It means that an earlier copy of the request may have been applied, and then replaced by
// another change. Read the current state before you continue.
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

// mayHaveApplied is for settings that were refused because v.Version is outdated. It reports
// whether an earlier copy of the request may have created version v.Version+1. It returns true if
// the history cannot be read. v.CreditLine must be set.
func (v *Settings) mayHaveApplied(ctx context.Context, c *Client, a Account) bool {
	now, err := c.SettledBalance(ctx, a)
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
	if *v.CreditLine != now.CreditLine || *v.CreditLine == next.CreditLine {
		p.CreditLine = v.CreditLine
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

// mayHaveApplied reports whether an earlier copy of the extension may have been applied: its expiry
// is after the hold's original expiry, and not after the current expiry. It also returns true if
// the original expiry cannot be read.
func (q *Extension) mayHaveApplied(ctx context.Context, c *Client, h *HoldInfo) bool {
	if q.End.Unix() > h.End {
		return false
	}
	placed, err := withCurrentTable(c, func(c *Client) (api.ShardTransfer, error) {
		home, _ := c.routes.Shard(shard.Account(h.Payer()))
		return c.askTransfer(ctx, home, 0, q.Hold)
	})
	return err != nil || int64(placed.UserData) < q.End.Unix()
}
