package client

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/wire"
)

// phaseAudit names an audit in errors.
const phaseAudit = "audit"

// Audit adds up the whole bank at one cut through all clusters' logs while transfers run
// (docs/PROTOCOL.md, section 9): everything that was acknowledged, or seen by a finished read, before the call
// is in the total; nothing is that begins after it; and no transfer is in it by half. For about one round trip every
// cluster withholds its answers. A number that proves nothing (a cluster lost patience) is tried again with the
// next one, for up to 10 s or until ctx ends.
//
// OK is false only if a total was taken at one cut, and the accounts of customers and bank in a currency do not add up to zero. It is nil if no cut could be had;
// Error says what kept it from coming about.
// Errors: ErrClosed.
func (c *Client) Audit(ctx context.Context) (Audit, error) {
	start := time.Now()
	r, err := c.view.Do(ctx, &conn.Call{Asks: &wire.AuditRequest{}, Begin: func(e *session.Engine) session.OpID { return e.Audit() }})
	if err != nil {
		return Audit{}, err
	}
	var out Audit
	if r.Audit != nil {
		c.view.DropIfBehind() // inside follow, the cut must be of the view's shards
		out = (&Client{topology: c.latest().topology.At(r.Audit.Version)}).judgeAudit(r.Audit)
	} else {
		out = Audit{Error: c.noCut(ctx, r)}
	}
	if out.Totals == nil {
		out.Totals = []Total{}
	}
	if out.Shards == nil {
		out.Shards = []ShardAudit{}
	}
	out.DurationUs = time.Since(start).Microseconds()
	return out, nil
}

// noCut says why an audit came to nothing, and what to do.
func (c *Client) noCut(ctx context.Context, r *session.Result) *Error {
	e := c.view.Unavailable(r, phaseAudit)
	what := "the audit could not take a consistent snapshot: "
	if ctx.Err() != nil {
		what = "the audit was cancelled or timed out: "
	}
	e.Message = what + e.Message
	if e.Hint == "" {
		e.Hint = "check the servers: raftbank status"
	}
	return e
}

// judgeAudit adds up the clusters' parts.
func (c *Client) judgeAudit(a *session.Audit) Audit {
	out := Audit{Epoch: a.Number, Retries: a.Retries}
	all := sums{}
	for _, body := range a.Parts {
		var s ShardAudit
		err := json.Unmarshal(body, &s)
		if err == nil {
			err = all.add(s.Totals)
		}
		if err != nil {
			out.Error = &Error{Code: CodeInternal, Phase: phaseAudit, Shard: s.Shard, Message: fmt.Sprintf("cannot read a cluster's audit result: %v", err)}
			return out
		}
		c.addAuditSums(&s)
		out.Shards = append(out.Shards, s)
		out.Accounts += s.Accounts
		out.Unfinished += s.Unfinished
	}
	totals, wrong := all.totals()
	ok := wrong == nil
	out.OK, out.Totals = &ok, totals
	for i := range totals {
		if t := &totals[i]; t.Currency == c.topology.Currency.String() {
			out.Total, out.Expected, out.InFlight = t.Customers, owed(t), inFlight(t).String()
			posted, _ := new(big.Int).SetString(t.Customers, 10)
			out.Posted = posted.Sub(posted, inFlight(t)).String()
		}
	}
	if !ok {
		out.Error = &Error{
			Code: CodeViolation, Phase: phaseAudit,
			Hint: "do not change any data directory; compare the replicas: raftbank check conservation",
			Message: fmt.Sprintf("at cut %d customer accounts hold %s, but the bank-owned accounts show %s",
				a.Number, money(wrong.Customers, wrong.Currency), money(owed(wrong), wrong.Currency)),
		}
	}
	return out
}
