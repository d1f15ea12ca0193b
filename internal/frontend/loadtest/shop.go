package loadtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Workload is the kind of transfers that a load consists of.
type Workload string

// Workloads.
const (
	// Plain transfers move money between two founding accounts and carry no text.
	Plain Workload = "plain"
	// Shop transfers are Payments.
	Shop Workload = "shop"
	// Sales is Shop with a company account for each shop, so that no payment crosses clusters.
	Sales Workload = "sales"
	// Cards transfers are purchases, each of two or three requests.
	Cards Workload = "cards"
)

// Named reports whether the workload uses named accounts, which Bank.OpenShop opens.
func (w Workload) Named() bool { return w.sendsPayments() || w == Cards }

func (w Workload) sendsPayments() bool { return w == Shop || w == Sales }

// Constants of the shop workload.
const (
	DefaultCustomers = 10_000
	MaxCustomers     = 1_000_000
	FeeAccount       = "@fees"

	customerPrefix   = "bench-user-"
	shopPrefix       = "bench-shop-"
	customersPerShop = 100
	// One customer in customersPerBusy is busy, and the busy customers make busyPercent of the
	// payments.
	customersPerBusy = 10_000
	busyPercent      = 10
	shopCurrency     = "EUR"
	minPrice         = 100 // cents
	maxPrice         = 10_000
)

// Payment is a transfer of the shop workload, as an application has it: a customer pays Amount to a
// shop and Fee to FeeAccount, atomically. Its texts need no escaping in JSON.
type Payment struct {
	ID             string
	Customer, Shop string // account names
	Amount, Fee    uint64 // cents
	Reference      string
	Kind           client.Kind // whether the two accounts are on one shard
}

// Payer is a Session that can run the shop workload.
type Payer interface {
	// Pay is Session.Transfer for payments.
	Pay(ctx context.Context, ps []Payment) (client.Tally, error)
}

// ShopAccounts returns the names of the shop workload's accounts. Every customer starts with
// Opening cents, and every shop with none.
func ShopAccounts(o Options) (customers, shops []string) {
	for i := range o.customers() {
		customers = append(customers, customerName(i))
	}
	for i := range o.shops() {
		shops = append(shops, o.shopName(i))
	}
	return customers, shops
}

func customerName(i int) string { return customerPrefix + strconv.Itoa(i+1) + ":eur" }

func (o *Options) shopName(i int) string {
	if o.Workload == Sales {
		return "@sales:bench-shop-" + strconv.Itoa(i+1)
	}
	return shopPrefix + strconv.Itoa(i+1) + ":eur"
}

// home returns the shard of a named account.
func (a *accounts) home(name string) shard.ID {
	id, _ := a.topology.ShardOf(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1))
	return id
}

// FillPayments draws payments of the shop workload: a customer pays any shop, with a fee of 2%.
func (g *Generator) FillPayments(ps []Payment) {
	o := &g.a.o
	for i := range ps {
		among := o.customers()
		if g.rng.IntN(100) < busyPercent {
			among = (among + customersPerBusy - 1) / customersPerBusy
		}
		amount := minPrice + g.rng.Uint64N(maxPrice-minPrice+1)
		p := Payment{
			ID: g.a.ids.text(), Customer: customerName(g.rng.IntN(among)), Shop: o.shopName(g.rng.IntN(o.shops())),
			Amount: amount, Fee: amount / 50, Reference: drawReference(g.rng), Kind: client.Intra,
		}
		if o.Workload != Sales && len(g.a.ranges) > 1 && g.a.home(p.Customer) != g.a.home(p.Shop) {
			p.Kind = client.Cross
		}
		ps[i] = p
	}
}

// drawReference returns a reference of 10 to about 110 characters, and 28 on average. It has a kind
// of document and a number of 4 to 8 digits. Six in ten references go on with up to 14 words.
func drawReference(rng *rand.Rand) string {
	kinds := [...]string{"Invoice ", "Order ", "Booking ", "Subscription "}
	lowest := [...]int{1e3, 1e4, 1e5, 1e6, 1e7}[rng.IntN(5)]
	var room [160]byte
	text := append(room[:0], kinds[rng.IntN(len(kinds))]...)
	text = strconv.AppendInt(text, int64(lowest+rng.IntN(9*lowest)), 10)
	words := 0
	switch n := rng.IntN(100); {
	case n < 15:
		words = 5 + rng.IntN(10)
	case n < 60:
		words = 1 + rng.IntN(4)
	}
	for range words {
		text = appendWord(append(text, ' '), rng)
	}
	return string(text)
}

// appendWord appends one of 8,160 invented words. As in a language, a word's frequency is inversely
// proportional to its rank, and the frequent words are the short ones.
func appendWord(text []byte, rng *rand.Rand) []byte {
	const consonants, vowels = "bdfklmnprstv", "aeiou"
	lowest := 32 << rng.IntN(8)
	for n := lowest + rng.IntN(lowest); n > 0; n /= len(consonants) * len(vowels) {
		text = append(text, consonants[n%len(consonants)], vowels[n/len(consonants)%len(vowels)])
	}
	return text
}

// Pay implements Payer with the calls that an application makes: it looks up the names, hashes the
// ids, and keeps each id's text in the note.
func (s *bankSession) Pay(ctx context.Context, ps []Payment) (client.Tally, error) {
	names := make([]string, 0, 2*len(ps))
	for i := range ps {
		names = append(names, ps[i].Customer, ps[i].Shop)
	}
	accounts, err := s.c.FindAll(ctx, names...)
	if err != nil {
		return client.Tally{}, fmt.Errorf("look up the accounts: %w", err)
	}
	ts, fees := make([]client.Transfer, len(ps)), make([]client.Part, len(ps))
	for i := range ps {
		p, customer, shop := &ps[i], accounts[2*i], accounts[2*i+1]
		id, err := client.TransferID(p.ID)
		if err != nil {
			return client.Tally{}, err
		}
		fees[i] = client.Part{From: customer, To: client.Fees, Amount: client.Units(p.Fee), Currency: shopCurrency}
		ts[i] = client.Transfer{
			ID: id, From: customer, To: shop, Amount: client.Units(p.Amount), Currency: shopCurrency, And: fees[i : i+1],
			Note: client.Note{ID: p.ID, Reference: p.Reference},
		}
	}
	return s.Transfer(ctx, ts)
}
