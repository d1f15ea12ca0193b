package client

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/holdstate"
	"raftbank/internal/client/ownership"
	"raftbank/internal/client/refundpages"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// GetTransfer returns everything that the bank has recorded under a transfer's id: its content, its
// outcome, and its rows on every shard. It asks the leaders of all shards, because an id does not
// say which of them take part. Once all participants have answered, it waits only briefly for the
// other shards, and not at all for one that is known to be down.
//
// The outcome is NotFound if no shard had a record of the id when the call began. The transfer may
// still arrive; use Cancel to prevent that.
//
// Errors: ErrClosed; ErrUnavailable if the outcome or the text depends on a shard that did not answer.
// The record then has what the other shards know, and that error in TransferRecord.Error.
func (c *Client) GetTransfer(ctx context.Context, id ID) (TransferRecord, error) {
	r, err := withCurrentTable(c, func(c *Client) (TransferRecord, error) { return c.getTransfer(ctx, id) })
	if err == nil && r.Error != nil {
		return r, r.Error
	}
	return r, err
}

// orPartial drops the error of GetTransfer if it came with a partial record, which still has it.
func orPartial(r TransferRecord, err error) (TransferRecord, error) {
	if r.Error != nil {
		return r, nil
	}
	return r, err
}

func (c *Client) getTransfer(ctx context.Context, id ID) (TransferRecord, error) {
	clusters := c.topology.Clusters
	out := TransferRecord{ID: id.String(), Shards: make([]api.ShardTransfer, len(clusters))}
	for i := range clusters {
		out.Shards[i] = unanswered(clusters[i].Shard)
	}
	var failed error
	final, answered := false, make([]bool, len(clusters))
	_, errs := conn.GatherUntil(ctx, clusters, func(ctx context.Context, cluster shard.Cluster) (api.ShardTransfer, error) {
		return c.askTransfer(ctx, cluster.Shard, 0, id)
	}, func(i int, t *api.ShardTransfer, err error) (time.Duration, bool) {
		if err == nil {
			out.Shards[i] = *t
			final = deriveOutcome(&out)
		} else if !final {
			failed = cmp.Or(failed, err)
		}
		// Once the outcome is final, the clusters that have not answered are not participants. They
		// may still have another payment under the id, so wait briefly for them, unless all of them
		// are down.
		answered[i] = true
		if c.view.RestAreDown(answered) {
			return 0, final
		}
		return c.holdWait, final
	})
	if slices.Contains(errs, ErrClosed) {
		return out, ErrClosed
	}
	for i, err := range errs {
		out.Obstacles.add(clusters[i].Shard.String(), err)
	}
	// Treat a cluster that was not awaited as silent. The outcome can depend on it if a late answer
	// revealed a different transfer under the id.
	if i := slices.Index(errs, conn.ErrNotAwaited); i >= 0 && failed == nil {
		failed = c.view.SilentCluster(&clusters[i], "read")
	}
	if len(out.Parts) == 1 && out.Parts[0].Amount.IsZero() {
		// A stored amount of zero means a refused request with Transfer.All. Such a request never
		// reaches the payee's shard, so derive its kind from the accounts.
		request := Transfer{ID: id, From: out.Parts[0].From, To: out.Parts[0].To, Amount: Units(1)}
		out.Amount, out.Kind = "all", c.kindOf(ledger.Operation{c.recordOf(&request, ledger.KindTransfer)})
	}
	if !final && failed != nil && out.Outcome != Committed && out.Outcome != Aborted {
		if !errors.As(failed, &out.Error) {
			return out, failed
		}
		if out.Outcome == NotFound {
			out.Outcome = ""
		}
	}
	if out.Outcome == Committed {
		out.Others = c.otherPayments(&out)
	}
	c.completeRecord(&out)
	out.ReasonAccount = c.findCause(ctx, id, &out)
	return out, nil
}

// completeRecord adds the text and the commit time to a record, and removes the shards that are not
// participants. deriveOutcome must have set the record's outcome.
func (c *Client) completeRecord(r *TransferRecord) {
	c.chooseText(r)
	// Drop the shards that are not participants. Whether such a shard answered in time is a matter
	// of chance, so listing it as silent would be misleading.
	var participants []int
	for i := range r.Shards {
		if t := &r.Shards[i]; r.Outcome != Committed || r.isAt(t) {
			participants = append(participants, t.Participants...)
		}
	}
	if len(participants) > 0 {
		r.Shards = slices.DeleteFunc(r.Shards, func(t api.ShardTransfer) bool { return !slices.Contains(participants, t.Shard) })
	}
	r.CommittedAt = committedAt(r)
}

// isAt reports whether the shard's answer t describes the record's transfer, and not another
// transfer with the same id.
func (r *TransferRecord) isAt(t *api.ShardTransfer) bool { return slices.Equal(t.Parts, r.Parts) }

// otherPayments returns the other payments that have committed under r's id. It needs the answers
// of all shards, so it must be called before completeRecord.
func (c *Client) otherPayments(r *TransferRecord) (others []TransferRecord) {
	for rest := *r; ; {
		judged := rest
		rest = TransferRecord{ID: r.ID, Shards: slices.Clone(rest.Shards)}
		for i := range rest.Shards {
			if t := &rest.Shards[i]; judged.isAt(t) {
				*t = api.ShardTransfer{Shard: t.Shard, Cluster: t.Cluster, Up: true, State: "none"}
			}
		}
		deriveOutcome(&rest)
		if rest.Outcome != Committed {
			return others
		}
		other := rest
		other.Shards = slices.Clone(rest.Shards)
		c.completeRecord(&other)
		if !holdstate.IsHold(other.Shards) {
			others = append(others, other)
		}
	}
}

// askTransfer returns what a shard has recorded under an id. If server is 0, it makes a
// linearizable read from the leader. If the request fails, the state is "unknown". Errors:
// ErrClosed, *Error.
func (c *Client) askTransfer(ctx context.Context, s shard.ID, server shard.ServerID, id ID) (api.ShardTransfer, error) {
	args := query.ByID{ID: ledger.TransferID(id), Encoding: serverapi.Compact}
	pages := refundpages.Of(ctx)
	if pages != nil && server == 0 {
		args.WithRefunds = true
	}
	found, err := conn.Query(ctx, c.view, s, server, query.Transfer.With(args))
	if err != nil {
		return unanswered(s), err
	}
	pages.Keep(c.refundPageKey(s, id), found.Refunds)
	return found.ShardTransfer, nil
}

// unanswered is the placeholder for a shard that has not answered.
func unanswered(s shard.ID) api.ShardTransfer {
	return api.ShardTransfer{Shard: int(s), Cluster: s.String(), State: "unknown", Entries: []api.Entry{}}
}

// content identifies what a transfer does, apart from its id and note. If an id was used for
// different transfers, the shards may have different contents under it.
type content struct {
	parts  string // encoded, so that contents are comparable
	digest string // the hash of the whole content; empty for a single-shard transfer, which has one copy

	effectiveDate    string
	overdraw, forced bool
}

func contentOf(t *api.ShardTransfer) (content, bool) {
	parts := make([]byte, 0, 128) // on the stack
	for _, p := range t.Parts {
		for _, n := range [...]uint64{uint64(p.From), uint64(p.To), p.Amount.Lo, p.Amount.Hi, uint64(len(p.Currency))} {
			parts = binary.AppendUvarint(parts, n)
		}
		parts = append(parts, p.Currency...)
	}
	for _, c := range t.Conditions {
		parts = fmt.Append(parts, c)
	}
	return content{string(parts), t.Digest, t.EffectiveDate, t.Overdraw, t.Forced}, len(t.Parts) > 0
}

// deriveOutcome fills in the transfer and its outcome from the shards' answers so far. final
// reports whether the missing answers can no longer change them.
func deriveOutcome(out *TransferRecord) (final bool) {
	contents := map[content]*api.ShardTransfer{}
	tombs, moved, silent, reason := 0, 0, 0, Reason("")
	var canceller Actor
	for i := range out.Shards {
		t := &out.Shards[i]
		if !t.Up {
			silent++
		}
		if r, ok := contentOf(t); ok {
			contents[r] = t
		} else if t.State == string(Aborted) {
			tombs, reason = tombs+1, Reason(t.Reason)
			canceller = cmp.Or(canceller, t.Actor)
		} else if t.State == serverapi.StateMoved {
			moved++
		}
	}
	out.Outcome, out.Reason = NotFound, ""
	out.Actor = canceller
	switch {
	case tombs > 0 && tombs+moved == len(out.Shards):
		out.Outcome, out.Reason = Aborted, reason
	case tombs > 0:
		out.Outcome, out.Reason = Undecided, reason
	}
	final = len(contents) > 0 || silent == 0
	best := 0 // committed outranks undecided, which outranks aborted; a shard commits at most one content
	for i := range out.Shards {
		t := &out.Shards[i]
		r, _ := contentOf(t)
		if contents[r] != t {
			continue
		}
		outcome, why, known := outcomeOfContent(out.Shards, r, t.Participants)
		final = final && known
		if rank := map[Outcome]int{Aborted: 1, Undecided: 2, Committed: 3}[outcome]; rank > best {
			best = rank
			out.setPayment(t)
			out.Kind = kindWhen(len(t.Participants) > 1 && !inheritedIntra(out.Shards, r))
			out.Outcome, out.Reason = outcome, why
			for j := range out.Shards {
				if own, _ := contentOf(&out.Shards[j]); own == r {
					out.Hold = cmp.Or(out.Hold, out.Shards[j].Hold)
				}
			}
		}
	}
	return final
}

// inheritedIntra reports whether a transfer was made within one cluster that has split since.
func inheritedIntra(shards []api.ShardTransfer, r content) bool {
	return slices.ContainsFunc(shards, func(t api.ShardTransfer) bool {
		own, _ := contentOf(&t)
		return own == r && slices.ContainsFunc(t.Entries, func(e api.Entry) bool {
			return e.WrittenBy != "" && e.Kind == ledger.RowIntra.String() && e.Reason != ledger.ReasonRestored.String()
		})
	})
}

// outcomeOfContent returns the outcome of one content from its participants' answers. known reports
// whether all the answers that it needs have arrived.
func outcomeOfContent(shards []api.ShardTransfer, r content, participants []int) (outcome Outcome, reason Reason, known bool) {
	var facts []ledger.Fact
	known = true
	for _, p := range participants {
		i := slices.IndexFunc(shards, func(t api.ShardTransfer) bool { return t.Shard == p && t.Up })
		if i < 0 {
			known = false
			continue
		}
		t, fact := &shards[i], ledger.FactYes
		own, has := contentOf(t)
		switch {
		case t.State == "none":
			fact = ledger.FactNone
		// This shard used the id for a different transfer, which a split has moved to another
		// shard. That shard may not have answered yet.
		case t.State == serverapi.StateMoved:
			fact, reason = ledger.FactAborted, ReasonIDConflict
			known = known && !slices.ContainsFunc(shards, func(t api.ShardTransfer) bool { return !t.Up })
		case has && own != r:
			fact, reason = ledger.FactAborted, ReasonIDConflict
		case t.State == string(Aborted):
			fact, reason = ledger.FactAborted, Reason(t.Reason)
		case t.State == string(Committed):
			fact = ledger.FactCommitted
		}
		facts = append(facts, fact)
	}
	switch txn.Verdict(len(participants), facts) {
	case txn.DecidedCommitted:
		return Committed, "", known
	case txn.DecidedAborted:
		return Aborted, reason, known
	}
	return Undecided, "", known
}

// findCause returns the account that caused the refusal of a transfer with several parts or
// with conditions. It returns 0 if an owner may see the reason anyway, or if no cluster reports it
// in time.
func (c *Client) findCause(ctx context.Context, id ID, r *TransferRecord) Account {
	if r.Outcome != Aborted || len(r.Parts) < 2 && len(r.Conditions) == 0 || !ownership.IsPrivate(r.Reason) {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, refusalLookupTimeout)
	defer cancel()
	for i := range r.Shards {
		if t := &r.Shards[i]; Reason(t.Reason) == r.Reason && r.isAt(t) {
			stored, err := c.view.AskResults(ctx, shard.ID(t.Shard), 1, statusRequest([]ledger.TransferID{ledger.TransferID(id)}))
			if err == nil && stored[0].Account != 0 {
				return Account(stored[0].Account)
			}
		}
	}
	return 0
}
