package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/chart"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/keys"
)

// A payment's terms are its effective date and its overdraw and force flags. A leader refuses a
// whole request if one of its payments has terms that it cannot accept, and one request carries the
// payments of many callers. So the client checks each payment before it sends it.

func (t *Transfer) hasTerms() bool { return t.EffectiveDate != "" || t.Overdraw || t.Force }

// terms returns a transfer's effective date, overdraw and force flags as ledger.Terms. Error:
// usage.
func (t *Transfer) terms() (ledger.Terms, error) {
	day, err := parseDay("effective date", t.EffectiveDate)
	switch {
	case day != 0 && t.Code != 0:
		err = badBooks("a transfer cannot have both an effective date and a code")
	case t.Overdraw && t.All:
		err = badBooks("a transfer of everything available cannot overdraw; give an amount")
	}
	return ledger.Terms{Day: day, Overdraw: t.Overdraw, Force: t.Force}, err
}

// CheckEffectiveDate returns the error that Client.Transfer would return for an effective date: the
// date is invalid, in the future in the bank's time zone, or more than 30 years ago, or the bank
// needs an upgrade. It does not check whether the period is closed.
//
// Errors: ErrClosed, ErrUnavailable, a usage error.
func (p private) CheckEffectiveDate(ctx context.Context, date string) error {
	b := p.c.Books()
	day, err := parseDay("effective date", date)
	if err != nil || day == 0 {
		return err
	}
	c, err := b.cached(ctx, func(*ledger.Chart) bool { return true })
	if err == nil && c.Level < ledger.LevelNames { // the upgrade may just have finished
		if c, err = b.current(ctx, 0); err == nil && c.Level < ledger.LevelNames {
			err = needsBooksLevel("effective dates and overdraw are")
		}
	}
	if err != nil {
		return err
	}
	return b.checkDay(ctx, day)
}

func (b Books) checkDay(ctx context.Context, day ledger.Day) error {
	c, err := b.cached(ctx, func(*ledger.Chart) bool { return true })
	if err != nil {
		return err
	}
	if err = dayError(c, day); err != nil { // the zone may just have been set, or this machine's clock may be behind
		if c, err = b.current(ctx, 0); err == nil {
			err = dayError(c, day)
		}
	}
	return err
}

func dayError(c chart.Copy, day ledger.Day) error {
	nowNs := max(time.Now().UnixNano(), c.BookNs)
	switch today := nowNs / ledger.DayNs; { // in UTC, which is at most a day from any zone
	case int64(day) < today-ledger.MaxDaysBack:
		return badBooks("the effective date %s is more than 30 years ago", dateOf(day))
	case int64(day) < today:
		return nil
	}
	z, err := zoneOf(c.Chart)
	if err == nil && day > z.DayOf(nowNs) {
		err = badBooks("the effective date %s is in the future: it is %s in the bank's time zone, %s", dateOf(day), dateOf(z.DayOf(nowNs)), z)
	}
	return err
}

// admit checks that some clusters can accept a payment with these terms.
// Errors: ErrClosed; *Error: usage, unavailable.
func (b Books) admit(ctx context.Context, terms ledger.Terms, participants func(shard.Map) []shard.ID) error {
	if terms == (ledger.Terms{}) {
		return nil
	}
	level, subject := ledger.LevelNames, "effective dates and overdraw are"
	if terms.Force {
		level, subject = ledger.LevelCorrections, "force is"
	}
	err := b.requireLevel(ctx, level, subject, participants)
	if err != nil || terms.Day == 0 {
		return err
	}
	return b.checkDay(ctx, terms.Day)
}

// requireLevel checks that some clusters have a format level. subject is as in needsBooksLevel.
func (b Books) requireLevel(ctx context.Context, level uint32, subject string, participants func(shard.Map) []shard.ID) error {
	return b.c.runWithCurrentTable(func(c *Client) error {
		unready := c.chart.unready(participants(c.routes), level)
		if len(unready) == 0 {
			return nil
		}
		copies, err := c.Books().copies(ctx, unready, 0)
		if slices.ContainsFunc(copies, func(c chart.Copy) bool { return c.Level < level }) {
			return needsBooksLevel(subject)
		}
		return err
	})
}

// participantsOf returns the function that routes an operation under any table.
func participantsOf(op ledger.Operation) func(shard.Map) []shard.ID {
	return func(m shard.Map) []shard.ID {
		route, _ := ledger.Route(m, op.Eventual())
		return route.Shards()
	}
}

// admitOperation is admit for the participants of an operation.
func (b Books) admitOperation(ctx context.Context, op ledger.Operation) error {
	participants := participantsOf(op)
	if op.AdjustsHold() || op.UpTo() {
		return b.requireLevel(ctx, ledger.LevelCorrections, "adjustments and holds of up to an amount are", participants)
	}
	if op.AwaitsAmount() && op.Terms().Force {
		err := b.requireLevel(ctx, ledger.LevelControls, "a forced transfer of everything available is", participants)
		if err != nil {
			return err
		}
	}
	return b.admit(ctx, op.Terms(), participants)
}

// warm loads the chart and the clusters' format levels if they are not cached. It reports whether
// the cache now lets admit check dates and overdraw without a request.
func (b Books) warm(ctx context.Context) bool {
	isWarm := func() bool {
		_, fresh := b.c.chart.fresh(b.c.view.Bank())
		return fresh && len(b.c.chart.unready(b.c.latest().routes.Shards(), ledger.LevelNames)) == 0
	}
	if !isWarm() {
		_, _ = b.current(ctx, conn.StragglerWait) // each payment reports its own error
	}
	return isWarm()
}

// needsBooksLevel is the error for a feature of a later format level. subject ends with "is" or "are".
func needsBooksLevel(subject string) *Error {
	e := badBooks("%s possible only after an upgrade: upgrade all servers, then run %s", subject, conn.FinishUpgrade)
	e.Hint = conn.FinishUpgrade
	return e
}

// mayRefundFrom returns an error if the client's own token has no right to refund from company
// accounts. The limits of the right refund are left to refund.Attempt.Restrict, which recognizes retries.
func (b Books) mayRefundFrom(ctx context.Context, from Account) error {
	claims := b.c.view.Options.Claims
	if !from.OfBank() || claims == nil || claims().Rights.Allow(keys.Accounts) || claims().Rights.Allow(keys.Refund) {
		return nil // the general check of the token's rights applies
	}
	c, err := b.current(ctx, 0)
	if err != nil {
		return err
	}
	need := "accounts, because it is not refundable"
	if c.Chart.Refundable(shard.Account(from)) {
		need = "the right refund"
	}
	return conn.Unauthorised(fmt.Sprintf("%stoken %s has the rights %s, but a refund from %s requires %s",
		conn.NotAuthorised, claims().Name, claims().Rights, b.c.displayName(ctx, from), need), "route")
}
