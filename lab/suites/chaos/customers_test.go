//go:build chaos && linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/lab/fixtures/process"
)

const (
	customers = 8
	// holdBound is how long a hold may be there after its end, once all is well.
	holdBound = 30 * time.Second
)

// customer has accounts of his own. He tries everything until the bank has told how it ended, so he knows to the cent what he has.
type customer struct {
	r      *run
	c      *client.Client
	random *rand.Rand
	name   string
	has    map[client.Account]int64
	all    []client.Account // in euros, euros and dollars; then a courier and a platform, in euros
	fees   int64

	mu sync.Mutex
	// guarded by mu
	done []deed
}

// deed is what a customer has done, and the bank has carried out.
type deed func(c *client.Client) (client.Result, error)

// customers lets customers open accounts, pay with fees, exchange, hold and capture, until the faults are over. Then everybody must have what he
// reckons with.
func (r *run) customers() {
	var wait sync.WaitGroup
	everybody := make([]*customer, customers)
	for i := range everybody {
		c, err := client.Open(clienthook.Topology(r.bank.Topology), "")
		r.must(err)
		everybody[i] = &customer{r: r, c: c, random: rand.New(rand.NewPCG(*seed, uint64(100+i))), name: fmt.Sprintf("customer-%d", i), has: map[client.Account]int64{}}
		everybody[i].open()
	}
	wait.Go(func() { r.takeBackups(everybody) })
	for _, c := range everybody {
		wait.Go(c.live)
	}
	wait.Wait()
	r.books = func() {
		fees := int64(0)
		for _, c := range everybody {
			fees += c.fees
			for a, want := range c.has {
				_, err := process.Await(holdBound, "nothing is held any more", func() (bool, string) {
					b, err := c.c.Balance(context.Background(), a)
					if err == nil && b.Balance != fmt.Sprint(want) {
						r.fail("account %s of %s has %s, and must have %d", a, c.name, b.Balance, want)
						return true, ""
					}
					return err == nil && b.Held.IsZero(), fmt.Sprintf("%s: %+v, %v", c.name, b, err)
				})
				r.check("holds", err)
			}
		}
		own, err := r.bank.Client.BankAccount(context.Background(), client.Fees)
		if err != nil || len(own) != 1 || own[0].Balance != fmt.Sprint(fees) {
			r.fail("the bank's fees are %+v, %v, and must be %d", own, err, fees)
		}
		for _, c := range everybody {
			r.check("close", c.c.Close())
		}
	}
}

func (c *customer) open() {
	openings := []client.Opening{{Name: c.name + ":eur", Currency: "EUR"}, {Name: c.name + "-shop:eur", Currency: "EUR"}, {Name: c.name + ":usd", Currency: "USD"}}
	openings = append(openings, client.Opening{Name: c.name + "-courier:eur", Currency: "EUR"}, client.Opening{Name: c.name + "-platform:eur", Currency: "EUR"})
	for {
		accounts, err := c.c.OpenAccounts(context.Background(), openings...)
		if err == nil {
			c.all = accounts
			return
		}
		c.tolerate("open", err)
	}
}

func (c *customer) live() {
	for c.r.ctx.Err() == nil {
		c.act()
		c.r.pause(*rest)
		c.r.count("what customers did", 1)
	}
}

// tolerate notes an error that faults do not explain.
func (c *customer) tolerate(what string, err error) {
	if !errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrUnknownOutcome) &&
		!errors.Is(err, client.ErrRefused) && !errors.Is(err, client.ErrIDConflict) {
		c.r.fail("%s: %s: %v", c.name, what, err)
	}
}

// surely repeats something with the same id until its outcome is known.
func (c *customer) surely(what string, do deed) bool {
	for {
		switch r, err := do(c.c); r.Outcome {
		case client.Committed:
			c.keep(do)
			return true
		case client.Aborted:
			return false
		default:
			c.tolerate(what, err)
		}
	}
}

func (c *customer) keep(d deed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = append(c.done, d)
}

func (c *customer) move(from, to client.Account, n int64) {
	for account, change := range map[client.Account]int64{from: -n, to: n} {
		if !account.OfBank() {
			c.has[account] += change
		}
	}
}

func (c *customer) act() {
	ctx, id, eur, shop, usd := context.Background(), client.NewID(), c.all[0], c.all[1], c.all[2]
	courier, platform := c.all[3], c.all[4]
	amount := int64(10 + c.random.IntN(500))
	units := func(n int64) client.Amount { return client.Units(uint64(n)) }
	transfer := func(what string, t client.Transfer, parts ...client.Part) {
		t.ID, t.And = id, parts
		if !c.surely(what, func(c *client.Client) (client.Result, error) { return c.Transfer(ctx, t) }) {
			return
		}
		for _, p := range append(parts, client.Part{From: t.From, To: t.To, Amount: t.Amount}) {
			n := p.Amount.Big().Int64()
			c.move(p.From, p.To, n)
			if p.To == client.Fees {
				c.fees += n
			}
		}
	}
	switch c.random.IntN(7) {
	case 0:
		transfer("deposit", client.Transfer{From: client.World, To: eur, Amount: units(amount), Note: client.Note{Reference: "Card top-up"}})
	case 1:
		transfer("exchange", client.Transfer{From: eur, To: client.Exchange, Amount: units(amount)}, client.Part{From: client.Exchange, To: usd, Amount: units(amount + 1)})
	case 2:
		transfer("refund", client.Transfer{From: shop, To: eur, Amount: units(amount)})
	case 3:
		transfer("payment", client.Transfer{From: eur, To: shop, Amount: units(amount)}, client.Part{From: shop, To: client.Fees, Amount: units(1)})
	case 4:
		transfer("order", client.Transfer{From: eur, To: shop, Amount: units(amount)},
			client.Part{From: eur, To: courier, Amount: units(3)}, client.Part{From: eur, To: platform, Amount: units(2)})
	case 5:
		transfer("order paid back", client.Transfer{From: shop, To: eur, Amount: units(amount / 2)},
			client.Part{From: courier, To: eur, Amount: units(3)}, client.Part{From: platform, To: eur, Amount: units(2)})
	default:
		hold := client.Hold{ID: id, From: eur, To: shop, Amount: units(amount), End: time.Now().Add(time.Duration(1+c.random.IntN(20)) * time.Second)}
		if !c.surely("hold", func(c *client.Client) (client.Result, error) { return c.PlaceHold(ctx, hold) }) {
			return
		}
		for range c.random.IntN(3) {
			part := 1 + c.random.Int64N(amount)
			capture := client.Capture{ID: client.NewID(), Hold: id, To: shop, Amount: units(part)}
			if c.surely("capture", func(c *client.Client) (client.Result, error) { return c.CaptureHold(ctx, capture) }) {
				c.move(eur, shop, part)
			}
		}
		release := func(c *client.Client) (client.Result, error) {
			_, err := c.ReleaseHold(ctx, id)
			return client.Result{Outcome: map[bool]client.Outcome{true: client.Committed}[err == nil]}, err
		}
		if c.random.IntN(2) == 0 {
			if _, err := release(c.c); err != nil { // its end comes anyway
				c.tolerate("release", err)
			}
		}
		c.keep(release) // in a restored bank holds last longer
	}
}
