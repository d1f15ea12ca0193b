package bank

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// partsFrom reads parts such as "ana shop 60, shop @fees 2 EUR".
func partsFrom(text string) (parts []Part) {
	for line := range strings.SplitSeq(text, ",") {
		var p Part
		var units uint64
		_, _ = fmt.Sscan(line, &p.From, &p.To, &units, &p.Currency) // the currency is optional
		p.Amount.Units = client.Units(units)
		parts = append(parts, p)
	}
	return parts
}

func TestSummaryHasWhatItsPayersPaid(t *testing.T) {
	for _, c := range []struct{ owner, parts, want string }{
		{"", "ana @scheme 6000, @costs @scheme 2", "[ana] 6000 <nil>"},
		{"", "@costs @scheme 2 USD, ana @scheme 6000 EUR", "[ana] 6000EUR <nil>"},
		{"", "@costs @scheme 2", "[@costs] 2 <nil>"},
		{"", "ana shop 60, shop @fees 2", "[ana] 60 <nil>"},
		{"", "ana shop 10, shop post 15", "[ana shop] 15 <nil>"},
		{"", "ana:eur @fx 10 EUR, @fx ana:usd 11 USD", "[ana:eur] 10EUR <nil>"},
		{"", "ana bo 5, bo ana 5", "[] 0 <nil>"},
		{"shop", "shopper shop:a 60, shop:a @fees 2, shop:a shop:b 9", "[shopper] 60 &{60 -2 58  }"},
		{"shop", "shop ana 60, @fees shop 2", "[shop @fees] 60 &{-60 2 -58  }"},
		{"shop", "ana shop 60, shop @fees 2, shop @sales 3", "[ana] 60 &{57 -2 55 -5 60}"},
		{"shop", "ana 3001 60", "[ana] 60 <nil>"},
	} {
		s := summarize(Caller{Owner: c.owner}, &Payment{Parts: partsFrom(c.parts)}, Roles{FeeAccounts: []string{"@fees", "@sales"}})
		require.Equal(t, c.want, fmt.Sprintf("%v %s%s %v", s.Payers, s.Amount, s.Currency, s.Owner), c.parts)
	}
}

func TestSummarySaysWhoPaysWhom(t *testing.T) {
	for name, c := range map[string]struct{ parts, refundOf, want string }{
		"a fee that comes first": {"shop @fees 3, ana shop 60", "", "[ana] [shop]"},
		"the payer's own fee":    {"ana shop 60, ana @fees 3", "", "[ana] [shop @fees]"},
		"a card sale with VAT":   {"@world shop 60, shop @vat 9", "", "[@world] [shop]"},
		"postage":                {"ana shop 60, shop post 5", "", "[ana] [shop post]"},
		"an exchange":            {"ana:eur @fx 10 EUR, @fx ana:usd 11 USD", "", "[ana:eur] [ana:usd]"},
		"a circle":               {"ana bo 5, bo ana 5", "", "[ana] [bo ana]"},
		"a refund with its fee":  {"@fees shop 3, shop ana 60", "order", "[shop] [ana]"},
	} {
		p := Payment{Parts: partsFrom(c.parts), RefundOf: c.refundOf}
		s := p.PlainSummary()
		require.Equal(t, c.want, fmt.Sprint(s.From, s.To), name)
	}
}

func TestPaymentSumsCountEachCommittedTransferOnce(t *testing.T) {
	// The first payment has three refunds, of which two have committed. It is listed twice.
	first := Payment{Key: client.NewID(), Status: client.Committed, Parts: partsFrom("ana @scheme 60, @costs @scheme 2, bo @scheme 5")}
	first.Refunds.Refunds = []RefundSummary{
		{Key: client.NewID(), Status: client.Committed, Parts: partsFrom("@scheme ana 10, @scheme bo 1")},
		{Key: client.NewID(), Status: client.Committed, Parts: partsFrom("@scheme @costs 2")},
		{Key: client.NewID(), Status: client.Unknown, Parts: partsFrom("@scheme ana 7")},
	}
	payments := []Payment{first, first,
		{Key: client.NewID(), Status: client.Committed, Parts: partsFrom("ana @scheme 30")},
		{Key: client.NewID(), Status: client.Aborted, Parts: partsFrom("ana @scheme 900")},
	}

	// The sums are what was paid, refunded and captured, followed by each account's share.
	for payer, want := range map[string]string{"ana": "90 10 90", "": "95 11 90"} {
		s := sumPayments(payments, payer)
		got := s.Paid + " " + s.Refunded + " " + s.Captured
		for _, share := range s.Shares {
			got += fmt.Sprintf(", %s %s %s", share.Account, share.Changes[first.Key.String()], share.Total)
		}
		want += ", ana -60 -80, @scheme 67 84, @costs -2 0, bo -5 -4"
		require.Equal(t, want, got, "payer %q", payer)
	}
}
