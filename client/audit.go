package client

import (
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/wire"
)

// phaseAudit names an audit in errors.
const phaseAudit = "audit"

// ShardAudit is one cluster's part of an audit.
type ShardAudit struct {
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Server     int     `json:"server"` // that answered
	Accounts   uint64  `json:"accounts"`
	Totals     []Total `json:"totals"`     // at the cut
	Unfinished int     `json:"unfinished"` // transfers that were under way between clusters at the cut, and are contained
	CutIndex   uint64  `json:"cut_index"`  // raft index of the cut
	CutRows    uint64  `json:"cut_rows"`   // rows of history before it
	// InheritedRows is how many of them the cluster has in common with the one that it was split from.
	InheritedRows uint64 `json:"inherited_rows,omitempty"`
	// BookNs is the cluster's book time, at the cut or later. Servers of 0.2.0 do not report it.
	BookNs int64 `json:"book_time_ns,omitempty"`

	// AccountsByCurrency splits Accounts by currency; "" is the bank's unnamed one. Servers of
	// release 0.2.0 do not report it.
	AccountsByCurrency map[string]uint64 `json:"accounts_by_currency,omitempty"`

	// Sums in the currency of the founding accounts. Total is Posted + In - Out, and Opened is the
	// sum of the opening balances.
	//
	// Deprecated: Use Totals.
	Posted string `json:"posted" deprecated:"true"`
	In     string `json:"in" deprecated:"true"`     // Deprecated: Use Totals.
	Out    string `json:"out" deprecated:"true"`    // Deprecated: Use Totals.
	Total  string `json:"total" deprecated:"true"`  // Deprecated: Use Totals.
	Opened string `json:"opened" deprecated:"true"` // Deprecated: Use Totals.
}

// Audit is the total of the bank at one cut through all clusters' logs. Total, Expected, Posted and InFlight are in the currency of the founding
// accounts; Totals has all.
type Audit struct {
	OK         *bool        `json:"ok"` // null: no cut could be had
	Epoch      uint32       `json:"epoch"`
	Total      string       `json:"total,omitempty"`    // what customers hold
	Expected   string       `json:"expected,omitempty"` // what the bank's own accounts say that they hold
	Posted     string       `json:"posted,omitempty"`
	InFlight   string       `json:"in_flight,omitempty"` // total - posted: money between clusters at the cut
	Totals     []Total      `json:"totals"`              // by currency
	Accounts   uint64       `json:"accounts"`
	Unfinished int          `json:"unfinished"`
	Retries    int          `json:"retries"` // numbers that proved nothing
	DurationUs int64        `json:"duration_us"`
	Shards     []ShardAudit `json:"shards"`
	Error      *Error       `json:"error,omitempty"`
}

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
	r, err := c.do(ctx, &call{asks: &wire.AuditRequest{}, begin: func(e *session.Engine, _ *call) session.OpID { return e.Audit() }})
	if err != nil {
		return Audit{}, err
	}
	var out Audit
	if r.Audit != nil {
		c.dropIfBehind() // inside follow, the cut must be of the view's shards
		out = c.viewAt(c.latest().topology.At(r.Audit.Version)).judgeAudit(r.Audit)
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
	e := c.unavailable(r, phaseAudit)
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
			out.Total, out.Expected, out.InFlight = t.Customers, t.owed(), t.inFlight().String()
			posted, _ := new(big.Int).SetString(t.Customers, 10)
			out.Posted = posted.Sub(posted, t.inFlight()).String()
		}
	}
	if !ok {
		out.Error = &Error{
			Code: CodeViolation, Phase: phaseAudit,
			Hint: "do not change any data directory; compare the replicas: raftbank check conservation",
			Message: fmt.Sprintf("at cut %d customer accounts hold %s, but the bank-owned accounts show %s",
				a.Number, money(wrong.Customers, wrong.Currency), money(wrong.owed(), wrong.Currency)),
		}
	}
	return out
}
