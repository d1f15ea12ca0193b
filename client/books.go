package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/chart"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/cmdline"
)

// Books gives access to the company's books: its own accounts, the period lock and the reports.
// Dates are days in the bank's time zone, in the form 2026-12-31. It is safe for concurrent use.
//
// The methods that change something need every cluster to be available. Unless they say otherwise,
// the token needs the right "accounts". They are safe to repeat, and a repetition completes a
// change that was interrupted.
type Books struct{ c *Client }

// Books returns the company's books.
func (c *Client) Books() Books { return Books{c} }

// AccountType says where reports show a company account, or a group of customers' accounts. It changes no balance.
type AccountType string

// Types of accounts.
const (
	Asset     AccountType = "asset"
	Liability AccountType = "liability"
	Equity    AccountType = "equity"
	Revenue   AccountType = "revenue"
	Expense   AccountType = "expense"
	// Unclassified is the type of an account in the configuration's bank_accounts, until it is given one.
	Unclassified AccountType = "unclassified"
)

func (t AccountType) parse() (ledger.AccountType, error) {
	parsed, ok := ledger.ParseAccountType(string(t))
	if !ok {
		return 0, badBooks("invalid account type %.100q: must be asset, liability, equity, revenue or expense", t)
	}
	return parsed, nil
}

// CompanyAccount is a company account. It takes every currency, and has no limit.
type CompanyAccount struct {
	Account    Account     `json:"account"`
	Name       string      `json:"name" example:"@vat"`
	Type       AccountType `json:"type" enum:"asset,liability,equity,revenue,expense,unclassified"`
	Refundable bool        `json:"refundable" doc:"True if a token with the right refund may refund what this account has received."`
	OpenedBy   Actor       `json:"opened_by,omitzero" doc:"Who opened the account."`
	Payout     bool        `json:"payout" doc:"True if money leaves the company through this account, so that an account whose debits are blocked cannot pay it as a fee."`
}

// Chart is the company's accounts, and the state of its periods.
type Chart struct {
	Accounts []CompanyAccount `json:"accounts" nullable:"false" doc:"In the order in which they were opened."`
	TimeZone string           `json:"time_zone" example:"Europe/Berlin" doc:"The zone in which a payment without an effective date gets its day."`
	// TimeZoneFixed is set once a zone has been set or a period closed.
	TimeZoneFixed bool   `json:"time_zone_fixed" doc:"True once a zone has been set or a period closed. The zone cannot change then."`
	Today         string `json:"today" doc:"The present day in that zone."`
	ClosedThrough string `json:"closed_through,omitempty" doc:"The last day whose amounts are final."`
	// ClosingThrough is set while a close is running, or if it was interrupted.
	ClosingThrough string         `json:"closing_through,omitempty" doc:"The last day of a close that is running or was interrupted. Repeat the close to complete it."`
	Changes        []PeriodChange `json:"changes" nullable:"false" doc:"Every close and reopening, oldest first."`
	TypeChanges    []TypeChange   `json:"type_changes,omitempty" doc:"Every change of an account's type, oldest first."`
	Groups         []AccountGroup `json:"groups,omitempty" doc:"The groups of customers' accounts. An account is in the first one that matches."`
	GroupChanges   []GroupChange  `json:"group_changes,omitempty" doc:"Every change of the groups, oldest first."`
	// Unchanged is set by SetTimeZone, Close, Reopen, SetGroup and RemoveGroup if they had nothing to do.
	Unchanged bool `json:"unchanged,omitempty" doc:"True in the response to a change if the books were already as requested."`
}

// PeriodChange is a close through a date, or a reopening from one.
type PeriodChange struct {
	Time   time.Time `json:"time" doc:"By the bank's clock."`
	Action string    `json:"action" enum:"closed,reopened"`
	Date   string    `json:"date" doc:"The last day that was closed, or the first that was reopened."`
	Actor  Actor     `json:"actor,omitzero"`
}

// TypeChange is a change of a company account's type.
type TypeChange struct {
	Time     time.Time   `json:"time" doc:"By the bank's clock."`
	Name     string      `json:"name" doc:"The account's name."`
	Previous AccountType `json:"previous" doc:"Its type until then."`
	Type     AccountType `json:"type" doc:"Its type from then on."`
	Actor    Actor       `json:"actor,omitzero"`
}

// Chart returns the company's accounts and the state of its periods.
//
// Errors: ErrClosed; *Error, unavailable if no cluster answers.
func (b Books) Chart(ctx context.Context) (Chart, error) {
	c, err := b.current(ctx, conn.StragglerWait)
	if err != nil {
		return Chart{}, err
	}
	return b.chartOf(c), nil
}

func (b Books) chartOf(c chart.Copy) Chart {
	out := Chart{TimeZone: chart.ZoneOf(c.Chart), TimeZoneFixed: c.Chart.ZoneFixed, ClosedThrough: dateOf(c.Chart.Closed), Changes: []PeriodChange{}}
	if z, err := zoneOf(c.Chart); err == nil { // otherwise reports say what is wrong
		out.Today = dateOf(z.DayOf(max(time.Now().UnixNano(), c.BookNs)))
	}
	if c.Chart.Locked > c.Chart.Closed {
		out.ClosingThrough = dateOf(c.Chart.Locked)
	}
	for _, a := range c.Chart.Accounts[:c.Chart.Usable] {
		out.Accounts = append(out.Accounts, CompanyAccount{
			Account: Account(a.Number), Name: a.Name, Type: AccountType(a.Type.String()), Refundable: c.Chart.Refundable(a.Number),
			Payout: a.TakesPayouts(),
		})
	}
	before := ledger.NewChart(b.c.topology.BankAccounts)
	for i, e := range c.Chart.Entries {
		at := time.Unix(0, c.TimeNs(i)).UTC()
		actor := api.ActorOf(c.Chart.Actors[ledger.MainList].At(i))
		switch e.Kind {
		case ledger.ChartOpen:
			if next := len(before.Accounts); next < len(out.Accounts) {
				out.Accounts[next].OpenedBy = actor
			}
		case ledger.ChartLock:
			out.Changes = append(out.Changes, PeriodChange{at, "closed", dateOf(e.Day), actor})
		case ledger.ChartReopen:
			out.Changes = append(out.Changes, PeriodChange{at, "reopened", dateOf(e.Day + 1), actor})
		case ledger.ChartType:
			a := before.Account(e.Account)
			out.TypeChanges = append(out.TypeChanges, TypeChange{at, a.Name, AccountType(a.Type.String()), AccountType(e.Type.String()), actor})
		}
		before.Add(e)
	}
	out.addGroups(&c)
	return out
}

// Named returns the account with a name.
func (c *Chart) Named(name string) (a CompanyAccount, ok bool) {
	for _, a := range c.Accounts {
		if a.Name == name {
			return a, true
		}
	}
	return a, false
}

// SetTimeZone sets the bank's time zone, such as Europe/Berlin. The zone decides on which day a
// payment without an effective date counts, and applies to earlier payments too. Until it is
// set, days are those of UTC. It can be set only once, and the first Close requires it. A former
// name, such as Canada/Pacific, is refused with the current one.
//
// Errors: ErrClosed; *Error: usage, ErrOtherSettings, unavailable.
func (b Books) SetTimeZone(ctx context.Context, name string) (Chart, error) {
	if invalid := checkZoneName(name); invalid != nil {
		// A program may set its zone at every start, with a name that an earlier release accepted.
		if c, err := b.current(ctx, 0); err != nil || chart.ZoneOf(c.Chart) != name {
			return Chart{}, invalid
		}
	}
	return b.update(ctx, ledger.ChartEntry{Kind: ledger.ChartZone, Text: name})
}

// Close locks the books through a day that has ended: payments with an effective date up to that
// day are refused with ErrPeriodLocked. Once Close returns, the reports of those days no longer
// change, even if the reader has other time zone data or an account gets another type. Close waits
// up to 30 s for transfers in progress. Closing a day that is closed changes nothing.
//
// Errors: ErrClosed; *Error: usage, also before SetTimeZone; unavailable.
func (b Books) Close(ctx context.Context, through string) (Chart, error) {
	day, err := parseDay("date", through)
	if err != nil || day == 0 {
		return Chart{}, cmp.Or(err, error(badBooks("give the last day to close, for example 2026-11-30")))
	}
	return b.update(ctx, ledger.ChartEntry{Kind: ledger.ChartLock, Day: day})
}

// Reopen unlocks a day and all later ones. It needs the right operate, and is recorded in Chart.Changes.
//
// Errors: ErrClosed; *Error: usage, unavailable.
func (b Books) Reopen(ctx context.Context, from string) (Chart, error) {
	day, err := parseDay("date", from)
	if err != nil || day == 0 {
		return Chart{}, cmp.Or(err, error(badBooks("give the first day to reopen, for example 2026-11-01")))
	}
	return b.update(ctx, ledger.ChartEntry{Kind: ledger.ChartReopen, Day: day - 1})
}

// update adds an entry to the chart of every cluster.
func (b Books) update(ctx context.Context, e ledger.ChartEntry) (Chart, error) {
	return b.run(ctx, &chart.Update{Entry: e})
}

// run carries out the steps of an update.
func (b Books) run(ctx context.Context, u *chart.Update) (Chart, error) {
	unchanged := true
	return withCurrentTable(b.c, func(c *Client) (Chart, error) {
		b, wait := c.Books(), finalWait{since: time.Now()}
		for step := (chart.Step{}); ; {
			copies, err := b.copies(ctx, c.routes.Shards(), step.FinalNs)
			if err == nil {
				err = setZone(u, copies)
			}
			if err != nil {
				return Chart{}, err
			}
			switch step, err = u.Next(copies); {
			case err != nil:
				return Chart{}, updateError(err, u.Entry, chart.Longest(copies).Chart)
			case u.Entry.Kind == ledger.ChartLock && !chart.Longest(copies).Chart.ZoneFixed:
				// The ledger would accept the lock, and make UTC permanent.
				return Chart{}, badBooks("cannot close the books before the bank's time zone is set, because it decides where a day ends. " +
					"Set it first, for example to America/Chicago or UTC, with PUT /v1/books/time-zone or: raftbank books zone ZONE")
			case u.LacksRefundable(chart.Longest(copies).Chart):
				return Chart{}, refundableNeeded(u.Entry.Text)
			case step.Done():
				out := b.chartOf(copies[0])
				out.Unchanged = unchanged
				return out, nil
			case step.Waiting != 0:
				err = wait.pause(ctx, step)
			default:
				err = b.send(ctx, u, step)
			}
			unchanged = false
			if err != nil {
				return Chart{}, err
			}
		}
	})
}

// send sends the changes of a step.
func (b Books) send(ctx context.Context, u *chart.Update, step chart.Step) error {
	_, errs := conn.Gather(ctx, step.Send, func(ctx context.Context, s chart.Send) (none struct{}, _ error) {
		if s.Caller != "" {
			ctx = conn.WithCaller(ctx, s.Caller)
		}
		results, err := b.c.view.Changes(ctx, session.Call{Shard: s.Shard}, s.Changes)
		switch {
		case errors.Is(err, ErrUnauthorised) && u.Entry.Kind != ledger.ChartReopen && slices.ContainsFunc(s.Changes, reopens):
			err = &Error{Code: CodeUnauthorised, Cause: CauseUnauthorised, Phase: "change", Shard: int(s.Shard),
				Message: fmt.Sprintf("a reopening of the books has not reached %s. If it was interrupted, repeat it with a token that has the right operate", s.Shard)}
		case err != nil:
		case results[0].Code == ledger.ResultNoEffect: // the same step would follow again
			err = conn.RefusedChange(&results[0], "%s refused the change of the chart of accounts", s.Shard)
		case results[0].Code == ledger.ResultChanged:
			u.Accepted(step)
		}
		return none, err
	})
	return cmp.Or(errs...)
}

func reopens(c ledger.Change) bool {
	e, _, _ := c.ChartEntry()
	return e.Kind == ledger.ChartReopen
}

// setZone sets u.Calendar and u.EndNs from the bank's time zone, if the update needs them. It
// returns a usage error if the zone is unknown, or if a day that is to be closed has not ended.
func setZone(u *chart.Update, copies []chart.Copy) error {
	longest := chart.Longest(copies).Chart
	last := u.OffsetsThrough(longest)
	if last == 0 {
		return nil
	}
	z, err := zoneThrough(longest, last)
	if err != nil {
		return err
	}
	nowNs := max(time.Now().UnixNano(), chart.NewestNs(copies))
	// No payment is older than the bank, so the calendar starts just before the bank was founded.
	u.Calendar = z.Calendar(foundedNs(copies, nowNs)-2*ledger.DayNs, last.OverNs())
	u.EndNs = z.EndOf(u.Entry.Day)
	if u.EndNs > nowNs+int64(conn.MaxAhead) {
		return badBooks("cannot close %s before it has ended: it is %s in the bank's time zone, %s", dateOf(u.Entry.Day), dateOf(z.DayOf(nowNs)), z)
	}
	return nil
}

// recordOffsets records the zone's offsets for the days that an earlier release has closed.
func (b Books) recordOffsets(ctx context.Context) error {
	c, err := b.current(ctx, conn.StragglerWait)
	if err == nil && c.Chart.Locked != 0 {
		_, err = b.update(ctx, ledger.ChartEntry{Kind: ledger.ChartOffset})
	}
	if e, ok := errors.AsType[*Error](err); ok {
		explained := *e
		explained.Message = "cannot record the time zone's offsets for the closed days: " + e.Message
		explained.Hint = conn.FinishUpgrade
		return &explained
	}
	return err
}

// finalityPause separates two checks whether a time is final.
const finalityPause = 20 * time.Millisecond

// updateError converts an error of package chart.
func updateError(err error, e ledger.ChartEntry, c *ledger.Chart) error {
	refused := func(reason Reason, format string, args ...any) *Error {
		return &Error{Code: CodeRefused, Phase: "change", Reason: reason, Message: fmt.Sprintf(format, args...)}
	}
	switch {
	case errors.Is(err, chart.ErrLevel):
		return needsBooksLevel("changes to the company's books are")
	case errors.Is(err, chart.ErrRefundLevel):
		return needsBooksLevel("setting an account to not refundable is")
	case errors.Is(err, chart.ErrNeverRefundable):
		return badBooks("%s cannot be refundable: the right refund cannot pay from @world, @fx, an asset account or an account without a type", e.Text)
	case errors.Is(err, chart.ErrNoRefund):
		return overtakenIf(true, refused(ReasonOtherSettings, "account %s already exists and is not refundable. To change it: raftbank account set %s --refundable true", e.Text, cmdline.Word(e.Text)))
	case errors.Is(err, chart.ErrPayoutLevel):
		return needsBooksLevel("marking a payout account is")
	case errors.Is(err, chart.ErrGroupLevel):
		return needsBooksLevel("groups of customers' accounts are")
	case errors.Is(err, chart.ErrAlwaysPayout):
		return badBooks("payout cannot be false for %s: @world, @fx, asset accounts, and non-revenue accounts that are set to not refundable are always payout accounts", e.Text)
	case errors.Is(err, chart.ErrPayout):
		return overtakenIf(true, refused(ReasonOtherSettings, "account %s already exists and is a payout account. To change it: raftbank account set %s --payout false", e.Text, cmdline.Word(e.Text)))
	case errors.Is(err, chart.ErrNoAccount):
		return noCompanyAccount(e.Text, c)
	case errors.Is(err, chart.ErrOtherType):
		openedSo := slices.ContainsFunc(c.Entries, func(old ledger.ChartEntry) bool {
			return old.Kind == ledger.ChartOpen && old.Text == e.Text && old.Type == e.Type
		})
		return overtakenIf(openedSo, refused(ReasonOtherSettings, "account %s already exists with the type %s. To change it: raftbank account set %s --type %s", e.Text, c.Named(e.Text).Type, cmdline.Word(e.Text), e.Type))
	case errors.Is(err, chart.ErrZoneFixed):
		return refused(ReasonOtherSettings, "the bank's time zone is %s. It can be set only once, and only before the first close", chart.ZoneOf(c))
	case errors.Is(err, chart.ErrReopened):
		return overtakenIf(true, refused(ReasonOtherSettings, "%s was reopened while it was being closed", dateOf(e.Day)))
	case errors.Is(err, chart.ErrFull) && e.Kind == ledger.ChartOpen && c.Named(e.Text) == nil && len(c.Entries) < ledger.MaxChartEntries:
		return refused(ReasonFull, "cannot open account %s: a bank can have at most %d company accounts beside @world, @fees and @fx", e.Text, shard.MaxBankAccounts)
	case errors.Is(err, chart.ErrFull) && e.Kind.List() == ledger.GroupList:
		return refused(ReasonFull, "cannot change the group %s: a chart can have at most %d groups, and %d changes of them", e.Text, shard.MaxPatterns, ledger.MaxGroupEntries)
	case errors.Is(err, chart.ErrFull):
		return refused(ReasonFull, "the company's books have reached their limit of %d changes", ledger.MaxChartEntries)
	}
	return &Error{Code: CodeInternal, Phase: "change", Message: err.Error()}
}

// finalWait bounds how long a call waits for a time to become final, which it is once no further
// payment can be dated at or before it.
type finalWait struct{ since time.Time }

// pause waits before the next round, or returns an error if the call has waited long enough.
func (w finalWait) pause(ctx context.Context, step chart.Step) error {
	if time.Since(w.since) < api.DefaultAuditWait {
		select {
		case <-time.After(finalityPause):
			return nil
		case <-ctx.Done():
		}
	}
	return &Error{Code: CodeUnavailable, Phase: "read", Shard: int(step.Waiting), Retryable: true, Hint: "check the servers: raftbank status", ContextErr: ctx.Err(),
		Message: fmt.Sprintf("%s is not final on %s yet: a transfer is unfinished there, or its clock is behind. Repeat the request", conn.InstantText(time.Unix(0, step.FinalNs)), step.Waiting)}
}
