package client

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/sessiontest"
)

// blockedShop is a bank in which one account is blocked. All customers have ample credit lines, so the
// block is the only reason for a refusal.
type blockedShop struct {
	scene
	rng       *rand.Rand
	shop      Account
	customers []Account // on every cluster; the first has the shop's owner
	company   []Account // for fees and for payouts
}

// withBlockedShop runs f on a bank of one cluster, and on one of three.
func withBlockedShop(t *testing.T, state AccountState, f func(t *testing.T, b *blockedShop)) {
	for _, clusters := range []int{1, 3} {
		t.Run(fmt.Sprintf("%s on %d clusters", state, clusters), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n.bank = sessiontest.New(topologyOfClusters(clusters))
				n.bank.RaiseTo(ledger.Level)
				c := n.open(t, Options{})
				defer c.Close()
				b := &blockedShop{t: t, n: n, c: c, rng: rand.New(rand.NewPCG(7, uint64(clusters)))}
				b.openAccounts(clusters)
				b.set(b.shop, AccountPatch{State: &state})
				f(t, b)
			})
		})
	}
}

func (b *blockedShop) openAccounts(clusters int) {
	ctx := b.t.Context()
	homes := map[shard.ID]bool{}
	for _, name := range []string{"shop:eur", "shop:savings", "ana:eur", "ben:eur", "cleo:eur", "dag:eur", "eva:eur"} {
		account, err := b.c.OpenAccount(ctx, Opening{Name: name, Currency: "EUR", CreditLine: Units(1e9)})
		require.NoError(b.t, err)
		b.customers = append(b.customers, account)
		home, _ := b.c.routes.Shard(shard.Account(account))
		homes[home] = true
	}
	require.Len(b.t, homes, clusters)
	b.shop, b.customers = b.customers[0], b.customers[1:]

	sales, err := b.c.Books().OpenAccountWith(ctx, "@sales:shop", CompanySettings{Type: Liability, Refundable: new(true), Payout: new(true)})
	require.NoError(b.t, err)
	b.company = []Account{Fees, Fees, World, sales.Account}
}

// drawPart mostly draws a part of the shop's. The amounts are small, so that parts often cancel out.
func (b *blockedShop) drawPart() Part {
	others := slices.Concat(b.customers, b.company, b.company)
	p := Part{From: b.shop, To: others[b.rng.IntN(len(others))], Amount: Units(1 + b.rng.Uint64N(3))}
	if customer := b.customers[b.rng.IntN(len(b.customers))]; customer != p.To && b.rng.IntN(4) == 0 {
		p.From = customer
	}
	if b.rng.IntN(2) == 0 {
		p.From, p.To = p.To, p.From
	}
	return p
}

func (b *blockedShop) drawPayment() (parts []Part) {
	for range 1 + b.rng.IntN(4) {
		parts = append(parts, b.drawPart())
	}
	return parts
}

// enlarge adds a part anywhere, or raises an amount. It also returns the account that is paid more.
func (b *blockedShop) enlarge(parts []Part) (larger []Part, payee Account) {
	larger = slices.Clone(parts)
	if b.rng.IntN(2) == 0 {
		added := b.drawPart()
		return slices.Insert(larger, b.rng.IntN(len(larger)+1), added), added.To
	}
	raised := &larger[b.rng.IntN(len(larger))]
	raised.Amount = Units(ledger.Amount(raised.Amount).Lo + 1 + b.rng.Uint64N(3))
	return larger, raised.To
}

// send returns the reason for which the parts are refused, or "" if they commit. Another customer's
// first part is often sent as the capture of a hold.
func (b *blockedShop) send(parts []Part) Reason {
	ctx := b.t.Context()
	first := parts[0]
	var result Result
	var err error
	if slices.Contains(b.customers, first.From) && b.rng.IntN(2) == 0 {
		hold := Hold{ID: NewID(), From: first.From, To: first.To, Amount: first.Amount, End: time.Unix(1<<32, 0)}
		b.must(b.c.PlaceHold(ctx, hold))
		result, err = b.c.CaptureHold(ctx, Capture{ID: NewID(), Hold: hold.ID, From: first.From, To: first.To, Amount: first.Amount, And: parts[1:]})
	} else {
		result, err = b.c.Transfer(ctx, Transfer{ID: NewID(), From: first.From, To: first.To, Amount: first.Amount, And: parts[1:]})
	}
	if result.Outcome != Aborted {
		require.NoError(b.t, err, "%v", parts)
	}
	return result.Reason
}

// refusedPayments returns those of 150 random payments that are refused for a reason.
func (b *blockedShop) refusedPayments(reason Reason) (refused [][]Part) {
	committed := 0
	for range 150 {
		parts := b.drawPayment()
		switch b.send(parts) {
		case reason:
			refused = append(refused, parts)
		case "":
			committed++
		}
	}
	require.Greater(b.t, len(refused), 20)
	require.NotZero(b.t, committed)
	return refused
}

func TestRefusalForNoCreditsSurvivesAnyAddition(t *testing.T) {
	for state, reasons := range map[AccountState][]Reason{
		AccountNoCredits: {ReasonNoCredits},
		AccountFrozen:    {ReasonNoCredits, ReasonNoDebits}, // an addition can break its other block too
	} {
		withBlockedShop(t, state, func(t *testing.T, b *blockedShop) {
			for _, parts := range b.refusedPayments(ReasonNoCredits) {
				for range 6 {
					parts, _ = b.enlarge(parts)
					require.Contains(t, reasons, b.send(parts), "the shop is %d: %v", b.shop, parts)
				}
			}
		})
	}
}

func TestRefusalForNoDebitsSurvivesAdditionsThatDoNotPayTheAccount(t *testing.T) {
	withBlockedShop(t, AccountNoDebits, func(t *testing.T, b *blockedShop) {
		for _, parts := range b.refusedPayments(ReasonNoDebits) {
			for range 6 {
				larger, payee := b.enlarge(parts)
				if payee == b.shop {
					continue
				}
				parts = larger
				require.Equal(t, ReasonNoDebits, b.send(parts), "the shop is %d: %v", b.shop, parts)
			}
		}
	})
}

func TestNoCreditsRefusesOnlyPaymentsToTheAccount(t *testing.T) {
	withBlockedShop(t, AccountNoCredits, func(t *testing.T, b *blockedShop) {
		for range 150 {
			parts := b.drawPayment()
			var want Reason
			if slices.ContainsFunc(parts, func(p Part) bool { return p.To == b.shop }) {
				want = ReasonNoCredits
			}
			require.Equal(t, want, b.send(parts), "the shop is %d: %v", b.shop, parts)
		}
	})
}
