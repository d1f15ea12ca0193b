package bank

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no time zones

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/search"
	"raftbank/internal/server/view"
	"raftbank/lab/fixtures/sessiontest"
)

// business is a bank with the owner "shop", and a model of that shop's figures.
type business struct {
	market
	searches *searchCounter
	now      time.Time
	sent     int
	// The model has what each transfer should add to the two cards, and when.
	effects []effect
}

type effect struct {
	at              time.Time
	earned, paidOut int
}

// searchCounter counts the searches.
type searchCounter struct {
	Client
	count int
}

func (c *searchCounter) Search(ctx context.Context, q client.SearchQuery) (client.SearchPage, error) {
	c.count++
	return c.Client.Search(ctx, q)
}

func newBusiness(t *testing.T, now time.Time) *business {
	m := newMarketOn(t, client.Options{}, func(served *sessiontest.Bank) {
		served.NowNs = now.UnixNano()
		served.Search = map[shard.ID]view.SearchIndex{}
		for s := range shard.ID(2) {
			index := search.Open(search.Options{FS: vfs.NewMem(), Dir: "search", MemoryBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
			t.Cleanup(index.Close)
			served.Search[s+1] = index
		}
	})
	b := &business{market: m, now: now, searches: &searchCounter{Client: m.client}}
	b.Bank = New(b.searches, nil)
	b.open("shop:eur", "shop:savings")
	_, err := b.client.OpenAccount(t.Context(), client.Opening{Name: "shop:usd", Currency: "USD"})
	require.NoError(t, err)
	for name, settings := range map[string]client.CompanySettings{
		"@giro":       {Type: client.Asset},
		"@commission": {Type: client.Revenue},
		"@vat":        {Type: client.Liability, Refundable: new(true)},
		"@sales":      {Type: client.Liability, Refundable: new(true), Payout: new(true)},
		"@payouts":    {Type: client.Liability, Refundable: new(false)},
	} {
		_, err := b.Books(operator).OpenAccountWith(t.Context(), name, settings)
		require.NoError(t, err)
	}
	return b
}

// wait advances the bank's clock. A payment to each cluster makes the earlier moments final.
func (b *business) wait(d time.Duration) {
	b.now = b.now.Add(d)
	b.served.StopClockAt(b.now)
	for _, name := range []string{"ann:eur", "bob:eur", "carl:eur", "dora:eur"} {
		b.pay(operator, b.nextID(), "@world "+name+" 100000")
	}
}

func (b *business) nextID() string {
	b.sent++
	return fmt.Sprint("t-", b.sent)
}

// book sends a transfer whatever the funds, and returns a function that refunds all of it.
func (b *business) book(earned, paidOut int, parts ...string) (refund func()) {
	id := b.nextID()
	o := order(operator, id, parts...)
	o.Forced = true
	_, err := b.Pay(b.t.Context(), operator, o)
	require.NoError(b.t, err, parts)
	b.effects = append(b.effects, effect{b.now, earned, paidOut})
	return func() {
		_, err := b.Refund(b.t.Context(), operator, RefundOrder{ID: order(operator, b.nextID()).ID, Payment: id, Amount: Amount{All: true}, Forced: true})
		require.NoError(b.t, err, parts)
		b.effects = append(b.effects, effect{b.now, -earned, -paidOut})
	}
}

// trade books one of the things that a shop does.
func (b *business) trade(kind, price int) (refund func()) {
	part := func(accounts string, amount int) string { return fmt.Sprint(accounts, " ", amount) }
	fee, vat := price/20, price/6
	switch kind {
	case 0: // a customer's order, with the fee first
		return b.book(price-fee, 0, part("shop:eur @fees", fee), part("ann:eur shop:eur", price))
	case 1: // a card sale
		return b.book(price-fee, 0, part("@world shop:eur", price), part("shop:eur @commission", fee))
	case 2: // VAT is passed on
		return b.book(price-vat, 0, part("bob:eur shop:eur", price), part("shop:eur @vat", vat))
	case 3: // a settlement
		return b.book(price, 0, part("@sales shop:eur", price))
	case 4:
		return b.book(0, 0, part("shop:eur shop:savings", price))
	case 5:
		return b.book(0, 0, part("shop:eur @fx", price), part("@fx shop:usd", price+7))
	case 6: // a payout with a fee
		return b.book(-fee, price, part("shop:eur @world", price), part("shop:eur @fees", fee))
	case 7:
		return b.book(0, price, part("shop:savings @giro", price))
	case 8:
		return b.book(0, price, part("shop:eur @payouts", price))
	case 9: // a purchase from another shop
		return b.book(-price, 0, part("shop:eur @sales", price))
	case 10: // an order that is shared with a rival
		return b.book(price, 0, part("carl:eur shop:eur", price), part("carl:eur dora:eur", vat))
	}
	return b.book(0, 0, part("ann:eur dora:eur", price))
}

const tradeKinds = 12

// listed adds up a list's lines in euros since a time.
func (b *business) listed(list ShopList, since time.Time) (sum int) {
	q := ShopQuery{List: list, Limit: 20}
	for more := true; more; more = q.Cursor != "" {
		page, err := b.Shop(owner("shop")).List(b.t.Context(), q)
		require.NoError(b.t, err)
		for _, line := range page.Items {
			net, err := strconv.Atoi(line.Net)
			require.NoError(b.t, err)
			if line.Currency == "EUR" && !line.Payment.CommittedAt.Before(since) {
				sum += net
			}
		}
		q.Cursor = page.Next
	}
	return sum
}

func (b *business) sums() ShopSums {
	sums, err := b.Shop(owner("shop")).Sums(b.t.Context(), b.now)
	require.NoError(b.t, err)
	return sums
}

func TestShopsCardsEqualTheModelAndTheLists(t *testing.T) {
	zone, err := time.LoadLocation("Asia/Kathmandu")
	require.NoError(t, err)
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			b := newBusiness(t, time.Date(2026, 3, 1, 9, 0, 0, 0, zone))
			var refunds []func()
			for step := range 72 {
				// Trade, refund something earlier, or let hours or days pass.
				refunds = append(refunds, b.trade(step%tradeKinds, 100+random.IntN(9000)))
				if i := random.IntN(2 * len(refunds)); i < len(refunds) {
					refunds[i]()
					refunds[i] = func() {}
				}
				b.wait([]time.Duration{time.Minute, 50 * time.Minute, 3 * time.Hour, 70 * time.Hour}[random.IntN(4)])

				midnight := time.Date(b.now.Year(), b.now.Month(), b.now.Day(), 0, 0, 0, 0, zone)
				firstDay := midnight.AddDate(0, 0, 1-payoutDays)
				var earned, paidOut int
				for _, e := range b.effects {
					if !e.at.Before(midnight) {
						earned += e.earned
					}
					if !e.at.Before(firstDay) {
						paidOut += e.paidOut
					}
				}
				sums := b.sums()
				require.Equal(t, fmt.Sprint(earned), sums.Currencies[0].EarnedToday, "step %d", step)
				require.Equal(t, fmt.Sprint(paidOut), sums.Currencies[0].PaidOut, "step %d", step)
				require.Equal(t, "0", sums.Currencies[1].EarnedToday, "an exchange earns no dollars")
				require.Equal(t, earned, b.listed(ShopPayments, midnight))
				require.Equal(t, paidOut, b.listed(ShopPayouts, firstDay))
			}
		})
	}
}

func TestShopsFinalPeriodsAreReadOnce(t *testing.T) {
	b := newBusiness(t, time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC))
	b.trade(1, 4000)
	b.wait(time.Hour + time.Minute)
	require.Equal(t, "3800", b.sums().Currencies[0].EarnedToday)

	// Only the last minutes are read again.
	b.searches.count = 0
	b.trade(1, 2000)
	require.Equal(t, "5700", b.sums().Currencies[0].EarnedToday)
	require.Equal(t, 1, b.searches.count)
}

func TestShopsSumsDoNotTrustTheClientServersClock(t *testing.T) {
	b := newBusiness(t, time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC))
	b.now = b.now.Add(2 * time.Hour) // the bank stays at 2:30
	require.Equal(t, "0", b.sums().Currencies[0].EarnedToday)
	b.trade(1, 4000)
	require.Equal(t, "3800", b.sums().Currencies[0].EarnedToday)
}

func TestBusyShopsSumsAreAbsentUntilComplete(t *testing.T) {
	b := newBusiness(t, time.Date(2026, 3, 1, 2, 1, 0, 0, time.UTC))
	b.trade(7, 4000)
	b.wait(29 * 24 * time.Hour)
	b.sumsBudget = -1

	// Each request adds one of today's two past hours, and then one of the earlier days.
	require.Empty(t, b.sums().Currencies[0].EarnedToday)
	require.Equal(t, "0", b.sums().Currencies[0].EarnedToday)
	for range payoutDays - 2 {
		require.Empty(t, b.sums().Currencies[0].PaidOut)
	}
	require.Equal(t, "4000", b.sums().Currencies[0].PaidOut)
}

func TestTodayBeginsAfterAMissingMidnight(t *testing.T) {
	zone, err := time.LoadLocation("America/Sao_Paulo")
	require.NoError(t, err)
	today, earlier := periodsUntil(time.Date(2017, 10, 15, 1, 1, 0, 0, zone))
	require.Len(t, today, 1)
	require.Equal(t, "2017-10-15 01:00:00", today[0].from.In(zone).Format(time.DateTime))
	require.Equal(t, today[0].from, earlier[0].to)
}

func TestShopsLineHasWhatTheCustomerPaid(t *testing.T) {
	b := newBusiness(t, time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC))
	refund := b.book(3800, 0, "@world shop:eur 4600", "shop:eur @fees 200", "shop:eur @vat 600")
	refund()
	b.book(-100, 0, "shop:eur @vat 100")
	page, err := b.Shop(owner("shop")).List(t.Context(), ShopQuery{List: ShopPayments})
	require.NoError(t, err)
	var lines []string
	for _, l := range page.Items {
		lines = append(lines, l.Gross+" "+l.Fees+" "+l.Net)
	}
	require.ElementsMatch(t, []string{"4600 -800 3800", "-4600 800 -3800", "-100 0 -100"}, lines)
}
