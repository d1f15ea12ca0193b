package loadtest

import (
	"context"
	"fmt"
	"time"

	"raftbank/client"
)

const (
	// One purchase in adjustOneIn has an increase, and as many have a decrease.
	adjustOneIn = 10
	// holdLifetime matters only for the holds that an interrupted run leaves behind.
	holdLifetime = time.Hour
)

// purchase is a transfer of the cards workload: a hold, sometimes an adjustment, and a forced capture
// to @world with a fee. Amounts are in cents, and the texts need no escaping in JSON.
type purchase struct {
	holdID, captureID  string
	adjustmentID       string // empty without an adjustment
	customer           string
	reference          string
	authorized         uint64
	increase, decrease uint64 // at most one is set
}

func (p *purchase) cleared() uint64 { return p.authorized + p.increase - p.decrease }
func (p *purchase) fee() uint64     { return p.cleared() / 50 }

// issuer is a Session that can run the cards workload. Each method makes one request. As with
// Session.Transfer, an error means that the run cannot go on.
type issuer interface {
	authorize(context.Context, *purchase) (client.Result, error)
	adjust(context.Context, *purchase) (client.Result, error)
	capture(context.Context, *purchase) (client.Result, error)
}

// purchase draws a purchase of any customer.
func (g *Generator) purchase() *purchase {
	p := &purchase{
		holdID:     g.a.ids.text(),
		captureID:  g.a.ids.text(),
		customer:   customerName(g.rng.IntN(g.a.o.customers())),
		reference:  drawReference(g.rng),
		authorized: minPrice + g.rng.Uint64N(maxPrice-minPrice+1),
	}
	switch g.rng.IntN(adjustOneIn) {
	case 0:
		p.adjustmentID, p.increase = g.a.ids.text(), p.authorized/4
	case 1:
		p.adjustmentID, p.decrease = g.a.ids.text(), p.authorized/4
	}
	return p
}

// send makes the purchase's requests in turn, and records its authorization. The first request that
// does not commit ends the purchase, and gives it its outcome.
func (p *purchase) send(ctx context.Context, s issuer, rec *recorder, due time.Time) (client.Tally, error) {
	began := time.Now()
	res, err := s.authorize(ctx, p)
	if err != nil {
		return client.Tally{}, err
	}
	if ctx.Err() == nil { // otherwise the end of the run may have caused the outcome
		rec.authorization(due, time.Now(), &res)
	}
	if res.Outcome == client.Committed && p.adjustmentID != "" {
		res, err = s.adjust(ctx, p)
	}
	if err == nil && res.Outcome == client.Committed {
		res, err = s.capture(ctx, p)
	}
	res.Kind = client.Intra // every cluster has a share of the company accounts
	res.Latency = time.Since(began)
	return TallyOf([]client.Result{res}), err
}

// keyOf returns the key of an id that an idSource has made, and which is therefore valid.
func keyOf(text string) client.ID {
	id, _ := client.TransferID(text)
	return id
}

func (p *purchase) holdKey() client.ID {
	id, _ := client.HoldID(p.holdID)
	return id
}

// withWallet looks up the customer's account, as an application does for each request, and calls
// send with it.
func (s *bankSession) withWallet(ctx context.Context, p *purchase, send func(client.Account) (client.Result, error)) (client.Result, error) {
	wallet, err := s.c.Find(ctx, p.customer)
	if err != nil {
		return client.Result{}, fmt.Errorf("look up %s: %w", p.customer, err)
	}
	res, err := send(wallet)
	return res, fatalOnly(err)
}

func (s *bankSession) authorize(ctx context.Context, p *purchase) (client.Result, error) {
	return s.withWallet(ctx, p, func(wallet client.Account) (client.Result, error) {
		return s.c.PlaceHold(ctx, client.Hold{
			ID: p.holdKey(), From: wallet, To: client.World, Amount: client.Units(p.authorized),
			End: time.Now().Add(holdLifetime), Note: client.Note{ID: p.holdID, Reference: p.reference},
		})
	})
}

func (s *bankSession) adjust(ctx context.Context, p *purchase) (client.Result, error) {
	return s.withWallet(ctx, p, func(wallet client.Account) (client.Result, error) {
		return s.c.AdjustHold(ctx, client.Adjustment{
			ID: keyOf(p.adjustmentID), Hold: p.holdKey(), From: wallet,
			Increase: client.Units(p.increase), Decrease: client.Units(p.decrease), Note: client.Note{ID: p.adjustmentID},
		})
	})
}

func (s *bankSession) capture(ctx context.Context, p *purchase) (client.Result, error) {
	return s.withWallet(ctx, p, func(wallet client.Account) (client.Result, error) {
		return s.c.CaptureHold(ctx, client.Capture{
			ID: keyOf(p.captureID), Hold: p.holdKey(), From: wallet, To: client.World, Amount: client.Units(p.cleared()),
			And:   []client.Part{{From: wallet, To: client.Fees, Amount: client.Units(p.fee())}},
			Force: true, ReleaseRest: true, Note: client.Note{ID: p.captureID, Reference: p.reference},
		})
	})
}
