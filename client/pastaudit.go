package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/internal/client/audit"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/pastaudit"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// PastAudit is the whole bank as it was at a past time. It never changes.
type PastAudit struct {
	// OK says that in each currency, customers, bank and money in transit add up to zero.
	OK        bool        `json:"ok"`
	At        time.Time   `json:"at"`       // in UTC
	Accounts  int64       `json:"accounts"` // of customers
	Totals    []PastTotal `json:"totals"`   // by currency
	InTransit []InTransit `json:"in_transit"`
	Shards    []PastShard `json:"shards"`
	Error     *Error      `json:"error,omitempty"` // says which currency is wrong if OK is false
}

// PastTotal is the sum of the balances in one currency, in minor units.
type PastTotal struct {
	Currency  string `json:"currency,omitempty"`
	Accounts  int64  `json:"accounts"` // of customers
	Customers string `json:"customers"`
	Bank      string `json:"bank"` // the company accounts
	// InTransit is money that had left one account and not yet arrived in the other. It is negative
	// if the money had arrived before it left. The totals of a single cluster do not have it.
	InTransit string `json:"in_transit,omitempty"`
}

// PastShard is one cluster's part of a PastAudit. A cluster that a later split added counts as a part
// of its parent.
type PastShard struct {
	Shard   int         `json:"shard"`
	Cluster string      `json:"cluster"`
	Totals  []PastTotal `json:"totals"`
}

// InTransit is a transfer between clusters that only some of them had posted at the time of a
// PastAudit. This happens only to transfers that were begun before `raftbank upgrade finish`, which
// have no commit time: each cluster dates them by its own clock.
type InTransit struct {
	ID        string   `json:"id"`
	Parts     []Part   `json:"parts"`
	Posted    []string `json:"posted"`     // the clusters that had posted it
	NotPosted []string `json:"not_posted"` // those that posted it later
}

// DefaultAuditWait is how long AuditAt waits by default.
const DefaultAuditWait = 30 * time.Second

// AuditAtOptions control how AuditAt waits.
type AuditAtOptions struct {
	// Wait is how long the audit waits without progress, for the time to become final or for a
	// cluster to answer. It does not limit the duration of the audit. 0 means DefaultAuditWait.
	Wait time.Duration
	// Waiting, if not nil, is called with a cluster's name and a sentence that says why the audit is
	// waiting for it. It is called again only when they change.
	Waiting func(cluster, why string)
}

const (
	auditPause  = 20 * time.Millisecond // between two rounds that had to wait
	auditNotice = time.Second           // shorter waits are not reported
	// auditAhead is how far in the future a time may be, since clocks differ.
	auditAhead = 5 * time.Second
)

// AuditAt adds up the whole bank as it was at a past time, counting the payments that were
// committed at or before it. It first waits until the time is final on all clusters, which means
// that no further payment can be dated at or before it. The result is therefore the same whenever
// it is computed, even on a bank that was restored from a later backup. Payments are not delayed.
// The duration grows with the number of payments since that time.
//
// Errors: ErrClosed; *Error: usage for a time in the future or before the bank existed, and until
// `raftbank upgrade finish` has been run; unavailable, with the cluster in Shard, if waiting did
// not help.
func (c *Client) AuditAt(ctx context.Context, at time.Time, o AuditAtOptions) (PastAudit, error) {
	return withCurrentTable(c, func(c *Client) (PastAudit, error) { return c.auditAt(ctx, at, o) })
}

func (c *Client) auditAt(ctx context.Context, at time.Time, o AuditAtOptions) (PastAudit, error) {
	past := pastaudit.New(c.routes, unixNs(at))
	w := auditWait{o: o, since: time.Now()}
	for queries := past.Round(); len(queries) > 0; queries = past.Round() {
		bodies, err := c.askRound(ctx, queries, &w)
		if err == nil {
			err = auditError(past.Take(bodies), at)
		}
		var silent *Error
		switch wait := past.Waiting(); {
		case c.view.Outdated():
			return PastAudit{}, err
		case errors.Is(err, ErrUnavailable) && errors.As(err, &silent):
			if c.o.FailFast && c.view.Down(shard.ID(silent.Shard)) {
				return PastAudit{At: at.UTC()}, err
			}
			err = w.pause(ctx, shard.ID(silent.Shard), "it does not answer", silent)
		case err != nil:
		case wait == nil:
			w.since = time.Now()
		case wait.Transfer != "":
			err = w.pause(ctx, wait.Shard, fmt.Sprintf("transfer %s is not finished there", wait.Transfer), nil)
		case time.Until(at) > auditAhead:
			err = futureError(at)
		default:
			err = w.pause(ctx, wait.Shard, "its clock has not passed that time", nil)
		}
		if err != nil {
			return PastAudit{At: at.UTC()}, err
		}
	}
	return pastAuditOf(c.topology, past.Result(), at), nil
}

// futureError refuses to close the books at a time for which waiting would not help.
func futureError(at time.Time) error {
	return &Error{Code: CodeUsage, Phase: audit.Phase,
		Message: fmt.Sprintf("%s is in the future, so its books cannot be closed yet: choose a time that has passed", instantText(at))}
}

// auditWait tracks how long an audit has made no progress.
type auditWait struct {
	o        AuditAtOptions
	since    time.Time
	reported string
}

func (w *auditWait) report(s shard.ID, why string) {
	if text := s.String() + why; w.o.Waiting != nil && text != w.reported && time.Since(w.since) >= auditNotice {
		w.reported = text
		w.o.Waiting(s.String(), why)
	}
}

// pause waits before the next round, or returns an error if the audit has waited long enough. cause
// is the error of the last round, if it had one.
func (w *auditWait) pause(ctx context.Context, s shard.ID, why string, cause *Error) error {
	w.report(s, why)
	if time.Since(w.since) < cmp.Or(w.o.Wait, DefaultAuditWait) {
		select {
		case <-time.After(auditPause):
			return nil
		case <-ctx.Done():
		}
	}
	e := Error{Code: CodeUnavailable, Shard: int(s), Retryable: true, Hint: "check the servers: raftbank status"}
	if cause != nil {
		e, why = *cause, cause.Message
	}
	e.ContextErr = ctx.Err()
	e.Phase, e.Message = audit.Phase, fmt.Sprintf("the audit gave up after waiting %s for %s: %s", time.Since(w.since).Round(100*time.Millisecond), s, why)
	return &e
}

// askRound sends queries at once and returns the bodies of their replies, or the first error.
func (c *Client) askRound(ctx context.Context, queries []pastaudit.Query, w *auditWait) ([][]byte, error) {
	type reply struct {
		*session.Result
		err error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replies := make([]chan reply, len(queries))
	for i, q := range queries {
		replies[i] = make(chan reply, 1)
		go func() {
			r, err := c.view.Ask(ctx, session.Call{Shard: q.Shard, Build: func(h wire.Header) wire.Message {
				m := q.Request
				m.Header = h
				return &m
			}}, audit.Phase)
			replies[i] <- reply{r, err}
		}()
	}
	slow := time.NewTicker(2 * auditNotice) // a server itself waits for up to a second
	defer slow.Stop()
	var bodies [][]byte
	for len(bodies) < len(queries) {
		select {
		case r := <-replies[len(bodies)]:
			if r.err != nil {
				return nil, r.err
			}
			bodies = append(bodies, r.Reply.Body)
		case <-slow.C:
			w.report(queries[len(bodies)].Shard, "it has not answered yet")
		}
	}
	return bodies, nil
}

// auditError converts an error of package pastaudit.
func auditError(err error, at time.Time) error {
	var level *pastaudit.LevelError
	var early *pastaudit.TooEarlyError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &level):
		return &Error{Code: CodeUsage, Phase: audit.Phase, Shard: int(level.Shard), Hint: conn.FinishUpgrade,
			Message: fmt.Sprintf("%v: upgrade all servers and run %q", level, conn.FinishUpgrade)}
	case errors.As(err, &early):
		return &Error{Code: CodeUsage, Phase: audit.Phase,
			Message: fmt.Sprintf("the bank did not exist at %s: choose a time from %s on", instantText(at), instantText(time.Unix(0, early.FoundedNs)))}
	}
	return &Error{Code: CodeInternal, Phase: audit.Phase, Message: err.Error()}
}

func pastAuditOf(topology *shard.Topology, r pastaudit.Result, at time.Time) PastAudit {
	out := PastAudit{OK: true, At: at.UTC(), Totals: pastTotalsOf(r.Totals), InTransit: []InTransit{}}
	for i, t := range r.Totals {
		out.Accounts, out.Totals[i].InTransit = out.Accounts+t.Accounts, t.InTransit.String()
		if sum := t.Difference(); sum.Sign() != 0 && out.OK {
			out.OK, out.Error = false, &Error{
				Code: CodeViolation, Phase: audit.Phase,
				Hint:    "do not change any data directory; compare the replicas: raftbank check conservation",
				Message: fmt.Sprintf("at %s the accounts add up to %s instead of zero", instantText(at), audit.Money(sum.String(), t.Currency)),
			}
		}
	}
	for _, s := range r.Shards {
		out.Shards = append(out.Shards, PastShard{int(s.Shard), s.Shard.String(), pastTotalsOf(s.Totals)})
	}
	for _, t := range r.InTransit {
		out.InTransit = append(out.InTransit, InTransit{ID: t.ID.String(), Parts: t.Parts, Posted: clusterNames(t.Posted), NotPosted: clusterNames(t.NotPosted)})
	}
	hideInPastAudit(topology, &out)
	return out
}

func pastTotalsOf(totals []*pastaudit.Total) []PastTotal {
	out := make([]PastTotal, len(totals))
	for i, t := range totals {
		out[i] = PastTotal{Currency: t.Currency, Accounts: t.Accounts, Customers: t.Customers.String(), Bank: t.Bank.String()}
	}
	return out
}

func clusterNames(shards []shard.ID) (names []string) {
	for _, s := range shards {
		names = append(names, s.String())
	}
	return names
}
