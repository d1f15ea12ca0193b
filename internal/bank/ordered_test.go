package bank

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func TestOrderedBatchEqualsOneOrderAtATime(t *testing.T) {
	names := []string{"@world", "ann:eur", "bob:eur", "carl:eur", "dora:eur", "nobody:eur"}
	random := rand.New(rand.NewPCG(1, 2))

	// Draw orders that compete for the same funds. A few name an unknown account.
	var orders []Order
	for i := range 150 {
		var parts []string
		for range 1 + random.IntN(2) {
			pair := random.Perm(len(names) - min(i%20, 1))
			parts = append(parts, fmt.Sprint(names[pair[0]], " ", names[pair[1]], " ", 1+random.IntN(20000)))
		}
		orders = append(orders, order(operator, fmt.Sprint("o", i), parts...))
	}

	// Pay them one at a time. Enough must commit, and enough must lack funds, to test the order.
	var want []string
	single := newMarket(t, client.Options{})
	for _, o := range orders {
		p, _ := single.Pay(t.Context(), operator, o)
		want = append(want, fmt.Sprint(p.ID, " ", p.Status, " ", p.Reason))
	}
	all := strings.Join(want, ",")
	require.GreaterOrEqual(t, strings.Count(all, "committed"), 30)
	require.GreaterOrEqual(t, strings.Count(all, "insufficient"), 10)

	// A batch in another bank gets the same answers.
	batch := newMarket(t, client.Options{})
	for range 2 { // a repetition gets the same answers
		payments, err := batch.PayInOrder(t.Context(), operator, orders)
		require.NoError(t, err)
		var got []string
		for p := range payments {
			got = append(got, fmt.Sprint(p.ID, " ", p.Status, " ", p.Reason))
		}
		require.Equal(t, want, got)
	}
}

func TestRoundsOfAnOrderedBatch(t *testing.T) {
	// "a:w1" is transfer a from @world to account 1. open lists the transfers whose outcome stays
	// unknown, and "c<a" means that c is held back because of a.
	for _, c := range []struct{ name, transfers, open, rounds, heldBack string }{
		{"independent ones go together", "a:w1 b:w2 c:13 d:23 e:34 f:w5", "", "abf cd e", ""},
		{"dependent ones are held back", "a:w1 b:w2 c:13 d:24 e:35 f:46", "a", "ab d f", "c<a e<a"},
		{"a deposit does not overtake a payment", "a:12 b:w1", "a", "a", "b<a"},
		{"repeated failures end the batch", "a:12 b:34 c:56 d:34 e:56 f:56", "ad", "abc de", "f<d"},
	} {
		account := func(b byte) client.Account {
			if b == 'w' {
				return client.World
			}
			return client.Account(b - '0')
		}
		var ts []client.Transfer
		for text := range strings.FieldsSeq(c.transfers) {
			id, _ := operator.TransferID(text[:1])
			ts = append(ts, client.Transfer{ID: id.Key, Note: client.Note{ID: id.Text}, From: account(text[2]), To: account(text[3])})
		}

		// Record the ids of each round.
		var rounds, heldBack []string
		sent := sendInOrder(operator, ts, nil, func(round []client.Transfer) (s sentBatch, _ error) {
			ids := ""
			for _, t := range round {
				r := client.Result{Transfer: t, Outcome: client.Committed}
				ids += t.Note.ID
				if strings.Contains(c.open, t.Note.ID) {
					r.Outcome = client.Unknown
				}
				s.results = append(s.results, r)
			}
			rounds = append(rounds, ids)
			return s, nil
		})

		// A transfer that was held back names the one that it depends on.
		for _, r := range sent.results {
			if e, ok := errors.AsType[*client.Error](r.Err()); ok && errors.Is(e, client.ErrUnavailable) && e.Retryable {
				_, cause, _ := strings.Cut(e.Message, "because transfer ")
				heldBack = append(heldBack, r.Transfer.Note.ID+"<"+cause[:1])
			}
		}
		require.Equal(t, c.rounds, strings.Join(rounds, " "), c.name)
		require.Equal(t, c.heldBack, strings.Join(heldBack, " "), c.name)
	}
}

func TestOrderedBatchFillsACapInOrder(t *testing.T) {
	m := newMarket(t, client.Options{})
	_, err := m.Accounts(operator).Open(t.Context(), client.Opening{Name: "wallet:eur", Currency: "EUR", MaxBalance: new(client.Units(10))})
	require.NoError(t, err)
	payments, err := m.PayInOrder(t.Context(), operator, []Order{
		order(operator, "a", "@world bob:eur 10"),
		order(operator, "b", "bob:eur wallet:eur 10"),
		order(operator, "c", "@world wallet:eur 10"), // only the cap makes it wait
	})
	require.NoError(t, err)
	for p := range payments {
		require.Equal(t, p.ID == "c", p.Reason == client.ReasonMaxBalance, "%s is %s: %s", p.ID, p.Status, p.Reason)
	}
}

func TestHeldBackByAMissingRight(t *testing.T) {
	ts := []client.Transfer{{From: client.World, To: 1}, {From: 1, To: 2}}
	sent := sendInOrder(operator, ts, nil, func(round []client.Transfer) (sentBatch, error) {
		return sentBatch{results: []client.Result{{Transfer: round[0], Outcome: client.Unavailable, Cause: client.CauseUnauthorised}}}, nil
	})
	require.ErrorIs(t, sent.results[1].Err(), client.ErrUnauthorised, "the dependent transfer")
}

func TestFastFailuresHoldBackOnlyDependentTransfers(t *testing.T) {
	const down = 100 // accounts from here on are on the cluster that is down
	// Each round passes money on, and also pays an account that is down from an account of its own.
	var ts []client.Transfer
	for a := client.Account(1); a <= 2*maxOpenRounds; a++ {
		side := a + 10
		ts = append(ts, client.Transfer{From: a, To: a + 1, And: []client.Part{{From: a, To: side}}}, client.Transfer{From: side, To: down + a})
	}
	dependent := client.Transfer{From: 11, To: 50}
	sent := sendInOrder(operator, append(ts, dependent), nil, func(round []client.Transfer) (b sentBatch, _ error) {
		for _, x := range round {
			r := client.Result{Transfer: x, Outcome: client.Committed}
			if x.To >= down {
				r.Outcome, r.FailedFast = client.Unavailable, true
			}
			b.results = append(b.results, r)
		}
		return b, nil
	})

	// Only the transfers that pass money on have committed.
	for _, r := range sent.results {
		require.Equal(t, r.Transfer.To < dependent.To, r.Outcome == client.Committed, "%s, %s", r.Outcome, r.Detail)
	}
}
