package loadtest

import (
	"context"
	"fmt"
	"slices"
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
)

// Constants of the shop workload.
const (
	DefaultCustomers = 10_000
	FeeAccount       = "@fees"

	maxCustomers     = 1_000_000
	customersPerShop = 100
	shopCurrency     = "EUR"
	minPrice         = 100 // cents
	maxPrice         = 10_000
	depositsAtOnce   = 1000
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
		customers = append(customers, fmt.Sprintf("bench-user-%d:eur", i+1))
	}
	for i := range (o.customers() + customersPerShop - 1) / customersPerShop {
		shops = append(shops, fmt.Sprintf("bench-shop-%d:eur", i+1))
	}
	return customers, shops
}

// party is an account of the shop workload.
type party struct {
	name string
	home shard.ID
}

func partiesOf(t *shard.Topology, names []string) []party {
	out := make([]party, len(names))
	for i, name := range names {
		home, _ := t.ShardOf(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1))
		out[i] = party{name, home}
	}
	return out
}

// FillPayments draws payments of the shop workload: any customer pays any shop, with a fee of 2%.
func (g *Generator) FillPayments(ps []Payment) {
	for i := range ps {
		customer, shop := &g.a.customers[g.rng.IntN(len(g.a.customers))], &g.a.shops[g.rng.IntN(len(g.a.shops))]
		amount := minPrice + g.rng.Uint64N(maxPrice-minPrice+1)
		ps[i] = Payment{
			ID: g.a.ids.text(), Customer: customer.name, Shop: shop.name, Amount: amount, Fee: amount / 50,
			Reference: "Invoice " + strconv.Itoa(10_000_000+g.rng.IntN(90_000_000)), Kind: client.Cross,
		}
		if customer.home == shop.home {
			ps[i].Kind = client.Intra
		}
	}
}

// OpenShop opens the accounts of the shop workload and deposits each customer's money from @world.
// On a bank that already has them it changes nothing.
// Errors: those of the client.
func (b *Bank) OpenShop(ctx context.Context, o Options) error {
	customers, shops := ShopAccounts(o)
	var openings []client.Opening
	for _, name := range slices.Concat(customers, shops) {
		openings = append(openings, client.Opening{Name: name, Currency: shopCurrency})
	}
	accounts, err := b.control.OpenAccounts(ctx, openings...)
	if err != nil {
		return fmt.Errorf("open the accounts of the shop workload: %w", err)
	}
	deposits := make([]client.Transfer, len(customers))
	for i, name := range customers {
		id, _ := client.TransferID("deposit:" + name) // the text is valid
		deposits[i] = client.Transfer{ID: id, From: client.World, To: accounts[i], Amount: client.Units(Opening), Currency: shopCurrency}
	}
	for some := range slices.Chunk(deposits, depositsAtOnce) {
		if _, err := b.control.TransferMany(ctx, some); err != nil {
			return fmt.Errorf("deposit the money of the shop workload: %w", err)
		}
	}
	return nil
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
		fees[i] = client.Part{From: customer, To: client.Fees, Amount: client.Units(p.Fee)}
		ts[i] = client.Transfer{
			ID: id, From: customer, To: shop, Amount: client.Units(p.Amount), And: fees[i : i+1],
			Note: client.Note{ID: p.ID, Reference: p.Reference},
		}
	}
	return s.Transfer(ctx, ts)
}
