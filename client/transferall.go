package client

import (
	"context"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// transferAll carries out a request with Transfer.All. In the first round, the payer's cluster
// determines the amount. If the payee is on the same cluster, it also moves the money. Otherwise it
// votes on the transfer, and a second round with that amount completes it like any other retry
// (docs/internals/protocol/controls.md, "Transferring everything available").
func (c *Client) transferAll(ctx context.Context, t *Transfer, res *Result) error {
	start, drawn := time.Now(), t.ID.IsZero()
	request := *t
	if drawn {
		request.ID = NewID() // submit generates the real one, which then needs no id check
	}
	if err := c.runWithCurrentTable(func(c *Client) error { return c.checkAll(ctx, &request) }); err != nil {
		return failUnsent(res, &request, err)
	}
	err := c.submit(ctx, t, ledger.KindTransfer, res)
	if err == nil { // the amount is fixed, which does not yet mean that it has moved
		t.Amount = res.Available
		// The newest table is at least as new as the first round's, and splits never bring accounts
		// together. So a transfer that crossed shards in the first round still does.
		if c.latest().kindOf(ledger.Operation{c.recordOf(t, ledger.KindTransfer)}) == Cross {
			*res = Result{}
			_ = c.submit(ctx, t, ledger.KindTransfer, res) // res has the error
		}
		switch res.Outcome {
		case Committed:
			res.Transfer.Amount, res.Available = t.Amount, Amount{}
		case Unavailable: // the second round failed, but the payer's vote remains, so the transfer may still commit
			res.Outcome, res.Hint, res.err = Unknown, "", nil
			fallthrough
		default:
			res.Transfer.Amount = Amount{}
		}
		err = res.Err()
	}
	res.Latency = time.Since(start)
	if drawn {
		res.Already = time.Time{}
	}
	return err
}

// checkAll validates a request with Transfer.All. It also checks that both clusters answer and have
// the required format level. Without that check, all of the payer's money could stay reserved until
// the payee's cluster is back.
func (c *Client) checkAll(ctx context.Context, t *Transfer) error {
	invalid := func(message string) error { return &Error{Code: CodeUsage, Phase: "route", Message: message} }
	switch {
	case len(t.And) > 0:
		return invalid("a transfer of everything available cannot have further parts")
	case !t.Amount.IsZero():
		return invalid("a transfer of everything available cannot also have an amount")
	case t.From.OfBank():
		return invalid("a company account has no limit, so it cannot transfer everything available; give an amount")
	}
	request := ledger.Operation{c.recordOf(t, ledger.KindTransfer)}
	route, no := ledger.Route(c.routes, request)
	if no != ledger.ReasonNone {
		return nil // the first round reports the missing account
	}
	ids := []ledger.TransferID{request.ID()}
	for _, s := range route.Shards() {
		r, err := c.view.Ask(ctx, session.Call{Shard: s, Build: func(h wire.Header) wire.Message {
			return &wire.StatusRequest{Header: h, IDs: ids}
		}}, "prepare")
		if err != nil {
			return err
		}
		if r.Reply.Level < ledger.LevelFacts {
			return invalid("the transfer has the amount \"all\"" + needsUpgrade)
		}
	}
	return nil
}
