package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/pastaudit"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

const (
	auditPause  = 20 * time.Millisecond // between two rounds that had to wait
	auditNotice = time.Second           // shorter waits are not reported
)

// AuditAt implements Client.AuditAt of package client, which documents it.
func (au Auditor) AuditAt(ctx context.Context, at time.Time, o api.AuditAtOptions) (api.PastAudit, error) {
	return conn.Follow(au.View, func(v *conn.View) (api.PastAudit, error) { return Auditor{v}.auditAt(ctx, at, o) })
}

func (au Auditor) auditAt(ctx context.Context, at time.Time, o api.AuditAtOptions) (api.PastAudit, error) {
	past := pastaudit.New(au.Routes, conn.UnixNs(at))
	w := auditWait{o: o, since: time.Now()}
	for queries := past.Round(); len(queries) > 0; queries = past.Round() {
		bodies, err := au.askRound(ctx, queries, &w)
		if err == nil {
			err = auditError(past.Take(bodies), at)
		}
		var silent *api.Error
		switch wait := past.Waiting(); {
		case au.Outdated():
			return api.PastAudit{}, err
		case errors.Is(err, conn.ErrUnavailable) && errors.As(err, &silent):
			if au.Options.FailFast && au.Down(shard.ID(silent.Shard)) {
				return api.PastAudit{At: at.UTC()}, err
			}
			err = w.pause(ctx, shard.ID(silent.Shard), "it does not answer", silent)
		case err != nil:
		case wait == nil:
			w.since = time.Now()
		case wait.Transfer != "":
			err = w.pause(ctx, wait.Shard, fmt.Sprintf("transfer %s is not finished there", wait.Transfer), nil)
		case time.Until(at) > conn.MaxAhead:
			err = FutureError(at)
		default:
			err = w.pause(ctx, wait.Shard, "its clock has not passed that time", nil)
		}
		if err != nil {
			return api.PastAudit{At: at.UTC()}, err
		}
	}
	return pastAuditOf(au.Topology, past.Result(), at), nil
}

// FutureError refuses to close the books at a time for which waiting would not help.
func FutureError(at time.Time) error {
	return &api.Error{Code: api.CodeUsage, Phase: Phase,
		Message: fmt.Sprintf("%s is in the future, so its books cannot be closed yet: choose a time that has passed", conn.InstantText(at))}
}

// auditWait tracks how long an audit has made no progress.
type auditWait struct {
	o        api.AuditAtOptions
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
func (w *auditWait) pause(ctx context.Context, s shard.ID, why string, cause *api.Error) error {
	w.report(s, why)
	if time.Since(w.since) < cmp.Or(w.o.Wait, api.DefaultAuditWait) {
		select {
		case <-time.After(auditPause):
			return nil
		case <-ctx.Done():
		}
	}
	e := api.Error{Code: api.CodeUnavailable, Shard: int(s), Retryable: true, Hint: "check the servers: raftbank status"}
	if cause != nil {
		e, why = *cause, cause.Message
	}
	e.ContextErr = ctx.Err()
	e.Phase, e.Message = Phase, fmt.Sprintf("the audit gave up after waiting %s for %s: %s", time.Since(w.since).Round(100*time.Millisecond), s, why)
	return &e
}

// askRound sends queries at once and returns the bodies of their replies, or the first error.
func (au Auditor) askRound(ctx context.Context, queries []pastaudit.Query, w *auditWait) ([][]byte, error) {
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
			r, err := au.Ask(ctx, session.Call{Shard: q.Shard, Build: func(h wire.Header) wire.Message {
				m := q.Request
				m.Header = h
				return &m
			}}, Phase)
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
		return &api.Error{Code: api.CodeUsage, Phase: Phase, Shard: int(level.Shard), Hint: conn.FinishUpgrade,
			Message: fmt.Sprintf("%v: upgrade all servers and run %q", level, conn.FinishUpgrade)}
	case errors.As(err, &early):
		return &api.Error{Code: api.CodeUsage, Phase: Phase,
			Message: fmt.Sprintf("the bank did not exist at %s: choose a time from %s on", conn.InstantText(at), conn.InstantText(time.Unix(0, early.FoundedNs)))}
	}
	return &api.Error{Code: api.CodeInternal, Phase: Phase, Message: err.Error()}
}

func pastAuditOf(topology *shard.Topology, r pastaudit.Result, at time.Time) api.PastAudit {
	out := api.PastAudit{OK: true, At: at.UTC(), Totals: pastTotalsOf(r.Totals), InTransit: []api.InTransit{}}
	for i, t := range r.Totals {
		out.Accounts, out.Totals[i].InTransit = out.Accounts+t.Accounts, t.InTransit.String()
		if sum := t.Difference(); sum.Sign() != 0 && out.OK {
			out.OK, out.Error = false, &api.Error{
				Code: api.CodeViolation, Phase: Phase,
				Hint:    "do not change any data directory; compare the replicas: raftbank check conservation",
				Message: fmt.Sprintf("at %s the accounts add up to %s instead of zero", conn.InstantText(at), Money(sum.String(), t.Currency)),
			}
		}
	}
	for _, s := range r.Shards {
		out.Shards = append(out.Shards, api.PastShard{Shard: int(s.Shard), Cluster: s.Shard.String(), Totals: pastTotalsOf(s.Totals)})
	}
	for _, t := range r.InTransit {
		out.InTransit = append(out.InTransit, api.InTransit{ID: t.ID.String(), Parts: t.Parts, Posted: clusterNames(t.Posted), NotPosted: clusterNames(t.NotPosted)})
	}
	hideInPastAudit(topology, &out)
	return out
}

func pastTotalsOf(totals []*pastaudit.Total) []api.PastTotal {
	out := make([]api.PastTotal, len(totals))
	for i, t := range totals {
		out[i] = api.PastTotal{Currency: t.Currency, Accounts: t.Accounts, Customers: t.Customers.String(), Bank: t.Bank.String()}
	}
	return out
}

func clusterNames(shards []shard.ID) (names []string) {
	for _, s := range shards {
		names = append(names, s.String())
	}
	return names
}
