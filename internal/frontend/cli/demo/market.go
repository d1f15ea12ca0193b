package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"raftbank/client"
)

// The market's orders are numbered. The orders before firstLoadOrder are made once, when the market
// opens. The background load makes the later orders.
const (
	storyOrder     = 4711
	firstLoadOrder = 4713
)

const (
	feePercent   = 2
	topUpCents   = 500_00
	postageCents = 4_90
	refundEvery  = 13 // one in this many orders is partly refunded
	payoutEvery  = 50 // one in this many orders is followed by a payout
)

var (
	buyers = []string{"mia", "noah", "lea", "omar", "yuki"}
	shops  = []string{"bookshop", "bakery", "hotel", "courier"}
	goods  = []struct {
		shop, name string
		cents      uint64
	}{
		{"bookshop", "a novel", 16_20}, {"bookshop", "an atlas", 31_50}, {"bookshop", "a cookbook", 18_90},
		{"bakery", "bread and rolls", 6_83}, {"bakery", "apple cake", 8_70}, {"bakery", "coffee and cake", 7_25},
		{"hotel", "lunch for two", 24_60}, {"hotel", "a night in June", 62_00},
	}
)

// market is a small marketplace that gives the console something to show. It leaves the founding
// accounts to the tour and the user. Every request has a fixed id, so each can be repeated.
type market struct {
	bank     Client
	observe  func(client.Result)
	announce func(key string) // is told of every request before it is sent
	holdsEnd time.Time
	accounts map[string]client.Account // by name; written only by open
}

func newMarket(bank Client, observe func(client.Result), announce func(key string)) *market {
	return &market{bank: bank, observe: observe, announce: announce, holdsEnd: time.Now().AddDate(0, 0, 7), accounts: map[string]client.Account{}}
}

// open opens the accounts, pays money in, and makes the orders that show holds and refunds.
func (m *market) open(ctx context.Context) error {
	var openings []client.Opening
	for _, owner := range append(buyers[:len(buyers):len(buyers)], shops...) {
		openings = append(openings, client.Opening{Name: owner + ":eur", Currency: "EUR"}, client.Opening{Name: owner + ":usd", Currency: "USD"})
	}
	openings = append(openings, client.Opening{Name: "ivo:eur", Currency: "EUR"})
	accounts, err := m.bank.OpenAccounts(ctx, openings...)
	if err != nil {
		return err
	}
	for i, o := range openings {
		m.accounts[o.Name] = accounts[i]
	}
	for _, buyer := range buyers {
		err = errors.Join(err, m.topUp(ctx, buyer+":eur", 0), m.topUp(ctx, buyer+":usd", 0))
	}
	if err = errors.Join(err, m.topUp(ctx, "ivo:eur", 0)); err != nil {
		return err
	}
	if err := m.tellStory(ctx); err != nil {
		return err
	}
	return m.bank.ChangeAccount(ctx, m.accounts["ivo:eur"], client.Settings{State: client.AccountFrozen})
}

// tellStory makes an order with a hold, two captures and a refund, and a hold that stays open.
func (m *market) tellStory(ctx context.Context) error {
	mia, bookshop := m.accounts["mia:eur"], m.accounts["bookshop:eur"]
	hold := func(order int, what string, to client.Account, cents uint64) client.Hold {
		id, note := m.describe("hold", order, "", what)
		return client.Hold{ID: id, From: mia, To: to, Amount: client.Units(cents), End: m.holdsEnd, Note: note}
	}
	books := hold(storyOrder, "three books", bookshop, 64_00)
	capture := func(suffix, what string, cents uint64, more ...client.Part) client.Capture {
		id, note := m.describe("transfer", storyOrder, suffix, what)
		return client.Capture{ID: id, Hold: books.ID, From: mia, Amount: client.Units(cents), And: more, Note: note}
	}
	first := capture(":1", "two books, parcel 1", 42_90,
		client.Part{From: bookshop, To: m.accounts["courier:eur"], Amount: client.Units(postageCents)}, fee(bookshop, 38_00))
	second := capture(":2", "one book, parcel 2", 21_10, fee(bookshop, 21_10))
	for _, step := range []func() (client.Result, error){
		func() (client.Result, error) { return m.bank.PlaceHold(ctx, books) },
		func() (client.Result, error) { return m.bank.CaptureHold(ctx, first) },
		func() (client.Result, error) { return m.bank.CaptureHold(ctx, second) },
		func() (client.Result, error) {
			return m.bank.Refund(ctx, m.refund(storyOrder, second.ID, "refund for a damaged book", 12_50))
		},
		func() (client.Result, error) {
			return m.bank.PlaceHold(ctx, hold(storyOrder+1, "a table for tonight", m.accounts["hotel:eur"], 28_50))
		},
	} {
		if err := m.report(step()); err != nil {
			return err
		}
	}
	return nil
}

// sell makes one order. Now and then it is partly refunded, or its shop is paid out. A failure ends
// the order, and the console shows it.
func (m *market) sell(ctx context.Context, order int) {
	random := rand.New(rand.NewPCG(uint64(order), 0))
	item, suffix := goods[random.IntN(len(goods))], ":eur"
	if random.IntN(4) == 0 {
		suffix = ":usd"
	}
	buyer, shop := buyers[random.IntN(len(buyers))]+suffix, m.accounts[item.shop+suffix]
	id, note := m.describe("transfer", order, "", item.name)
	t := client.Transfer{ID: id, From: m.accounts[buyer], To: shop, Amount: client.Units(item.cents), Note: note, And: []client.Part{fee(shop, item.cents)}}
	if item.shop == "bookshop" && order%refundEvery != 0 {
		t.And = append(t.And, client.Part{From: t.From, To: m.accounts["courier"+suffix], Amount: client.Units(postageCents)})
	}
	switch err := m.report(m.bank.Transfer(ctx, t)); {
	case errors.Is(err, client.ErrInsufficientFunds):
		_ = m.topUp(ctx, buyer, order)
	case err == nil && order%refundEvery == 0:
		_ = m.report(m.bank.Refund(ctx, m.refund(order, id, "refund for a late delivery", item.cents/4)))
	case err == nil && order%payoutEvery == 0:
		id, note := m.identify("transfer", fmt.Sprint("web-payout-", order), "Payout to "+item.shop)
		_ = m.report(m.bank.Transfer(ctx, client.Transfer{ID: id, From: shop, To: client.World, Amount: client.Units(item.cents / 2), Note: note}))
	}
}

func (m *market) topUp(ctx context.Context, account string, order int) error {
	id, note := m.identify("transfer", fmt.Sprintf("web-top-up-%s-%d", strings.ReplaceAll(account, ":", "-"), order), "Top-up by card")
	return m.report(m.bank.Transfer(ctx, client.Transfer{ID: id, From: client.World, To: m.accounts[account], Amount: client.Units(topUpCents), Note: note}))
}

// report passes a result on to the console.
func (m *market) report(r client.Result, err error) error {
	if r.Outcome != "" {
		m.observe(r)
	}
	return err
}

func fee(shop client.Account, priceCents uint64) client.Part {
	return client.Part{From: shop, To: client.Fees, Amount: client.Units(priceCents * feePercent / 100)}
}

func (m *market) refund(order int, payment client.ID, what string, cents uint64) client.Refund {
	id, note := m.describe("transfer", order, ":refund-1", what)
	return client.Refund{ID: id, Payment: payment, Amount: client.Units(cents), Note: note}
}

// describe returns the id and the text of a hold or transfer that belongs to an order.
func (m *market) describe(kind string, order int, suffix, what string) (client.ID, client.Note) {
	id, note := m.identify(kind, fmt.Sprint("web-", order, suffix), fmt.Sprintf("Order %d: %s", order, what))
	note.Metadata = map[string]string{"order": fmt.Sprint(order)}
	return id, note
}

func (m *market) identify(kind, text, reference string) (client.ID, client.Note) {
	id, err := client.TextID(kind, "", text)
	if err != nil {
		panic("unreachable: the market's ids are valid: " + err.Error())
	}
	m.announce(id.String())
	return id, client.Note{ID: text, Reference: reference}
}
