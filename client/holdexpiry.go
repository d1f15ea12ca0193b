package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// durationSlack is the allowance for slow requests and unequal clocks when the duration of a hold
// has to be estimated, because it was not stored or was erased.
const durationSlack = 5 * time.Minute

// expiry validates the hold's expiry. If the hold has a duration, it first sets a missing End from
// it, and records the duration in the note so that a retry can be recognized.
func (h *Hold) expiry() error {
	if h.For < 0 {
		return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf("the duration of a hold must be positive, got %s", h.For)}
	}
	if h.For > 0 && h.End.IsZero() {
		h.End = time.Now().Add(h.For)
	}
	if h.For > 0 && !h.ID.IsZero() {
		note := h.Note
		note.HoldSeconds = int64(h.For / time.Second)
		if note.Check() == nil { // leave the duration out if the note would become too large
			h.Note = note
		}
	}
	return checkExpiry(h.End)
}

func checkExpiry(end time.Time) error {
	if end.Unix() <= 0 || end.Unix() > ledger.MaxHoldEnd {
		return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf("a hold must have an expiry time before the year 10000, got %s", end)}
	}
	return nil
}

// placeAgain handles an id conflict of t, a hold whose expiry may be all that differs from an
// earlier request. If both asked for the same duration, t is a retry: it is sent again with the
// first expiry, and gets the first answer. Otherwise the conflict remains, with an explanation.
func (c *Client) placeAgain(ctx context.Context, t *Transfer, lasts time.Duration, res *Result) error {
	var home shard.ID
	first, err := withCurrentTable(c, func(c *Client) (api.ShardTransfer, error) {
		home, _ = c.routes.Shard(shard.Account(t.From))
		return c.askTransfer(ctx, home, 0, t.ID)
	})
	switch {
	case err != nil && lasts > 0:
		*res = Result{Transfer: *t, Outcome: Unavailable, Shard: int(home), Detail: "the id is already in use, possibly by this same hold: " + err.Error()}
		res.noteContext(ctx)
		return res.Err()
	case err != nil || len(first.Parts) != 1 || len(first.Entries) == 0 || first.UserData == t.UserData ||
		first.Parts[0].From != t.From || first.Parts[0].To != t.To || first.Parts[0].Amount != t.Amount && !t.upTo:
		return res.Err()
	case lasts > 0 && sameDuration(&first, lasts):
		t.UserData, *res = first.UserData, Result{}
		return c.submit(ctx, t, ledger.KindHold, res)
	case first.Entries[0].Kind == ledger.RowHold.String():
		res.why = fmt.Sprintf("this id belongs to a hold that was placed with a different duration, until %s; "+
			"a retry must repeat the first request's expiry, and an active hold can be extended",
			timeText(time.Unix(int64(first.UserData), 0)))
	}
	return res.Err()
}

// sameDuration reports whether the recorded request, first, asked for the duration lasts.
func sameDuration(first *api.ShardTransfer, lasts time.Duration) bool {
	if seconds := ParseNote(first.Text).HoldSeconds; seconds != 0 {
		return seconds == int64(lasts/time.Second)
	}
	placed := time.Unix(0, first.Entries[0].TimeNs)
	end := time.Unix(int64(first.UserData), 0)
	byCalendar := placed.AddDate(0, 0, int(lasts/(24*time.Hour))).Add(lasts % (24 * time.Hour)) // as the command line counts days
	return end.Sub(placed.Add(lasts)).Abs() <= durationSlack || end.Sub(byCalendar).Abs() <= durationSlack
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// timeAhead explains why a cluster treats an expiry as past although this machine's clock has not
// reached it. It returns "" if that is not the case.
func timeAhead(cluster shard.ID, timeNs, end int64) string {
	now, bank := time.Now(), time.Unix(0, timeNs)
	if bank.Unix() < end || now.Unix() >= end || bank.Sub(now) < time.Second {
		return ""
	}
	return fmt.Sprintf("the bank's time is ahead: it is %s on %s, %s later than on this machine, so the hold's expiry, %s, has passed there. "+
		"Check the clocks with raftbank status", timeText(bank), cluster, bank.Sub(now).Round(time.Second), timeText(time.Unix(end, 0)))
}

// explainNoHold describes why a request was refused with ReasonNoHold. end is the expiry of a new
// hold, or 0 for a capture or an extension. It returns "" if it has nothing to add to the general
// message.
func (c *Client) explainNoHold(ctx context.Context, id ID, payer Account, end int64) (why string) {
	if end != 0 {
		why = fmt.Sprintf("the hold's expiry time, %s, had already passed when the request arrived", timeText(time.Unix(end, 0)))
	}
	var home shard.ID
	page, err := withCurrentTable(c, func(c *Client) (serverapi.Holds, error) {
		home, _ = c.routes.Shard(shard.Account(payer))
		return conn.Query(ctx, c.view, home, 0, holdRequest(id))
	})
	if err != nil {
		return why
	}
	if end == 0 && len(page.Holds) == 1 {
		end = page.Holds[0].End
		if page.Holds[0].Captured == page.Holds[0].Amount && page.Holds[0].Initial == "" {
			return "the hold has ended: all of it was captured"
		}
	}
	if ahead := timeAhead(home, page.TimeNs, end); ahead != "" {
		return ahead
	}
	return why
}

// Extension asks to move the expiry of a hold to a later time.
type Extension struct {
	Hold ID
	From Account   // the hold's payer; required only if the hold's id is ambiguous
	End  time.Time // the new expiry, in whole seconds
}

// ExtendHold makes an active hold expire later, and returns the hold. Repeating the call changes
// nothing. A hold cannot be shortened, and one that has expired cannot be revived.
//
// Errors: ErrClosed, ErrHoldAmbiguous, ErrUnavailable; ErrNoHold if there is no such hold or it has
// ended; ErrUnknownOutcome: call again; ErrRefused if the payer's account does not allow debits or
// an upgrade is unfinished; *Error, usage, if the hold already expires later.
func (c *Client) ExtendHold(ctx context.Context, q Extension) (HoldInfo, error) {
	if err := checkExpiry(q.End); err != nil {
		return HoldInfo{}, err
	}
	h, err := c.SelectHold(ctx, HoldQuery{ID: q.Hold, From: q.From})
	switch end := q.End.Unix(); {
	case err != nil || h.End == end:
		return h, err
	case h.End > end && h.Status == "held":
		return h, overtakenIf(q.mayHaveApplied(ctx, c, &h), &Error{Code: CodeUsage, Phase: "route", ID: h.ID, Message: fmt.Sprintf(
			"the hold already lasts until %s, which is later than %s; to end it sooner, release it", timeText(time.Unix(h.End, 0)), timeText(q.End))})
	}
	res, err := withCurrentTable(c, func(c *Client) (wire.Result, error) { return c.sendExtension(ctx, q.Hold, h.Payer(), q.End) })
	switch {
	case err != nil:
		return h, err
	case res.Code == ledger.ResultChanged:
		return c.SelectHold(ctx, HoldQuery{ID: q.Hold, From: h.Payer()})
	}
	refused := Result{Outcome: Aborted, Reason: conn.ReasonOf(res.Reason), Account: Account(res.Account)}
	if res.Reason == ledger.ReasonNoHold {
		if refused.why = c.explainNoHold(ctx, q.Hold, h.Payer(), 0); refused.why == "" {
			refused.why = "it has expired or was released; place a new hold"
		}
	}
	return h, overtakenIf(q.mayHaveApplied(ctx, c, &h), &Error{Code: CodeRefused, Phase: "extend", ID: h.ID, Reason: refused.Reason, Account: refused.Account,
		Message: "cannot extend the hold: " + refused.Why()})
}

// sendExtension returns the answer of the payer's cluster. The request is repeated until it answers.
func (c *Client) sendExtension(ctx context.Context, id ID, payer Account, end time.Time) (wire.Result, error) {
	home, _ := c.routes.Shard(shard.Account(payer))
	record := ledger.Transfer{ID: ledger.TransferID(id), Debit: shard.Account(payer), UserData: uint64(end.Unix()), Kind: ledger.KindExtend}.Record()
	r, err := c.view.Ask(ctx, session.Call{Shard: home, Build: func(h wire.Header) wire.Message {
		return &wire.TransferRequest{Header: h, Records: []ledger.Record{record}}
	}}, "extend")
	if e := (*Error)(nil); errors.As(err, &e) && e.Code == CodeUnavailable {
		e.Code, e.Message = CodeUnknown, "the hold may or may not have been extended; repeat the request: "+e.Message
	}
	if err != nil {
		return wire.Result{}, err
	}
	if len(r.Reply.Results) != 1 {
		return wire.Result{}, &Error{Code: CodeInternal, Phase: "extend", Message: fmt.Sprintf("server %s returned %d results for one extension", r.Server, len(r.Reply.Results))}
	}
	return r.Reply.Results[0], nil
}
