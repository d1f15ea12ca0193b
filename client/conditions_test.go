package client

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func balanceIs(a Account, balance string) []Condition {
	return []Condition{{Account: a, Min: balance, Max: balance}}
}

func requireUsage(t *testing.T, err error, text string) {
	t.Helper()
	var e *Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, CodeUsage, e.Code)
	require.Contains(t, e.Message, text)
}

func TestFailedConditionNamesItsAccountEverywhere(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		for _, x := range []Transfer{
			{From: 1, To: 2, Conditions: balanceIs(2, "11")},
			{From: 1, To: 12, Conditions: balanceIs(12, "11")},
			{From: 11, To: 2, Conditions: balanceIs(2, "-10"), Force: true},
		} {
			x.ID, x.Amount = NewID(), Units(1)
			first, err := c.Transfer(ctx, x)
			require.ErrorIs(t, err, ErrConditionFailed)
			require.ErrorContains(t, err, "the balance of account "+x.To.String()+" did not meet the payment's condition")

			// The outcome stays, even if the condition holds by now.
			<-time.After(time.Second)
			mustTransfer(t, c, uint64(World), uint64(x.To), 1)
			again, _ := c.Transfer(ctx, x)
			resolved, _ := c.Resolve(ctx, x.ID)
			batch, _ := c.TransferBatch(ctx, []Transfer{x})
			known := ok[[]Known](t)(c.LookUp(ctx, []Transfer{x}))
			for i, r := range []Result{first, again, resolved, batch[0], known[0].Result} {
				require.Equal(t, ReasonConditionFailed, r.Reason, "answer %d", i)
				require.Equal(t, x.To, r.Account, "answer %d", i)
				require.Equal(t, x.Conditions, r.Transfer.Conditions, "answer %d", i)
			}
			record := ok[TransferRecord](t)(c.GetTransfer(ctx, x.ID))
			require.Equal(t, x.To, record.ReasonAccount)
			require.Equal(t, x.Conditions, record.Conditions)
		}
	})
}

func TestConditionsOnAccountsInNoPart(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, s := t.Context(), scene{t: t, n: n, c: c}
		wallet, fees, dollars := s.open("ana:wallet", "EUR"), s.open("ana:fees", "EUR"), s.open("ana:usd", "USD")
		x := Transfer{ID: NewID(), From: World, To: wallet, Amount: Units(5), Note: Note{Reference: "loan"},
			Conditions: []Condition{{Account: dollars, Min: "-3"}, {Account: fees, Max: "0"}}}
		s.must(c.Transfer(ctx, x))

		// A retry may list them in another order, in which they are also stored.
		x.Conditions[0], x.Conditions[1] = x.Conditions[1], x.Conditions[0]
		s.must(c.Transfer(ctx, x))
		require.Equal(t, x.Conditions, ok[TransferRecord](t)(c.GetTransfer(ctx, x.ID)).Conditions)
		require.Equal(t, "5", ok[AccountBalance](t)(c.Balance(ctx, wallet)).Balance)

		// It may not leave them out.
		x.Conditions = nil
		_, err := c.Transfer(ctx, x)
		require.ErrorIs(t, err, ErrIDConflict)
		require.ErrorContains(t, err, "including its conditions")

		// The bank refuses a condition on an account that the owner lacks.
		res, err := c.Transfer(ctx, Transfer{From: World, To: wallet, Amount: Units(5), Conditions: balanceIs(dollars+1, "0")})
		require.ErrorIs(t, err, ErrNoAccount)
		require.Equal(t, dollars+1, res.Account)
	})
}

func TestInvalidConditionsLeaveTheIDUnused(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		s := scene{t: t, n: n, c: c}
		ana := s.open("ana:eur", "EUR")
		neighbour := s.open(otherOwnerInSeriesOf("ana")+":eur", "EUR")
		x := Transfer{ID: NewID(), From: World, To: ana, Amount: Units(1)}
		for want, conditions := range map[string][]Condition{
			"the limit is 4":         make([]Condition, 5),
			"company accounts":       balanceIs(World, "0"),
			"needs a lowest balance": {{Account: ana}},
			"above its highest":      {{Account: ana, Min: "1", Max: "0"}},
			`invalid balance "1.50"`: balanceIs(ana, "1.50"),
			"2^96-1":                 balanceIs(ana, "-79228162514264337593543950336"),
			`invalid balance "0000`:  balanceIs(ana, strings.Repeat("0", 40)+"1"),
			"the same account":       {{Account: ana, Min: "0"}, {Account: ana, Max: "0"}},
			"belong to one owner":    {{Account: ana, Min: "0"}, {Account: neighbour, Min: "0"}},
			"its own owner":          {{Account: ana, Min: "0"}, {Account: 1, Min: "0"}},
			"must pay or receive":    balanceIs(neighbour, "0"),
		} {
			x.Conditions = conditions
			requireUsage(t, errorOf(c.Transfer(t.Context(), x)), want)
		}
		all := Transfer{ID: x.ID, From: 1, To: 2, All: true, Conditions: balanceIs(1, "10")}
		requireUsage(t, errorOf(c.Transfer(t.Context(), all)), "everything available")

		x.Conditions = balanceIs(ana, "0")
		s.must(c.Transfer(t.Context(), x))
	})
}

// otherOwnerInSeriesOf returns an owner whose account numbers look like those of the given one.
func otherOwnerInSeriesOf(owner string) string {
	for n := Account(0); ; n++ {
		if other := "owner" + n.String(); shard.SeriesOf(other) == shard.SeriesOf(owner) {
			return other
		}
	}
}

func TestCapturesAndRefundsHaveConditions(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, s := t.Context(), scene{t: t, n: n, c: c}
		hold, payment := NewID(), NewID()
		s.must(c.PlaceHold(ctx, Hold{ID: hold, From: 1, To: 12, Amount: Units(5), End: time.Unix(1<<32, 0)}))
		s.must(c.Transfer(ctx, Transfer{ID: payment, From: 2, To: 12, Amount: Units(4)}))

		// Each request changes the balance of account 12, on which the next one depends.
		for _, step := range []struct {
			balance string
			send    func(ID, []Condition) (Result, error)
		}{
			{"14", func(id ID, conditions []Condition) (Result, error) {
				return c.CaptureHold(ctx, Capture{ID: id, Hold: hold, Amount: Units(1), Conditions: conditions})
			}},
			{"15", func(id ID, conditions []Condition) (Result, error) {
				return c.CaptureHold(ctx, Capture{ID: id, Hold: hold, From: 1, To: 12, Amount: Units(1), Force: true, Conditions: conditions})
			}},
			{"16", func(id ID, conditions []Condition) (Result, error) {
				return c.Refund(ctx, Refund{ID: id, Payment: payment, Amount: Units(1), Conditions: conditions})
			}},
			{"15", func(id ID, conditions []Condition) (Result, error) {
				return c.Reverse(ctx, Refund{ID: id, Payment: payment, Conditions: conditions})
			}},
		} {
			refused, paid := NewID(), NewID()
			for range 2 {
				res, err := step.send(refused, balanceIs(12, "10"))
				require.ErrorIs(t, err, ErrConditionFailed)
				require.Equal(t, Account(12), res.Account)
				s.must(step.send(paid, balanceIs(12, step.balance)))
			}
			require.ErrorIs(t, errorOf(step.send(paid, nil)), ErrIDConflict)
			require.Equal(t, balanceIs(12, step.balance), ok[TransferRecord](t)(c.GetTransfer(ctx, paid)).Conditions)
		}
		require.Equal(t, "12", ok[AccountBalance](t)(c.Balance(ctx, 12)).Balance)
	})
}

func TestRefundThatOmitsTheOwnerOfItsConditions(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, s := t.Context(), scene{t: t, n: n, c: c}
		payment := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(9), And: []Part{{From: 1, To: 13, Amount: Units(1)}}}
		s.must(c.Transfer(ctx, payment))

		// The part of account 13 is left out, or its share rounds to zero.
		q := Refund{ID: NewID(), Payment: payment.ID, Amounts: []Amount{Units(1), {}}, Conditions: balanceIs(13, "11")}
		requireUsage(t, errorOf(c.Refund(ctx, q)), "must pay or receive a part")
		q.Amounts, q.Amount = nil, Units(1)
		requireUsage(t, errorOf(c.Refund(ctx, q)), "must pay or receive a part")

		q.Amount = Units(10)
		s.must(c.Refund(ctx, q))
	})
}

func TestConditionsAreRefusedUntilTheUpgradeIsFinished(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		n.set(func() { n.bank.RaiseTo(ledger.LevelConditions - 1) })
		payment := mustTransfer(t, c, 1, 12, 1).Transfer.ID
		x := Transfer{ID: NewID(), From: 1, To: 12, Amount: Units(1), Conditions: balanceIs(1, "9")}
		q := Refund{ID: NewID(), Payment: payment, All: true, Conditions: balanceIs(1, "8")}
		const advice = "conditions are possible only after an upgrade: upgrade all servers, then run raftbank upgrade finish"
		requireUsage(t, errorOf(c.Transfer(ctx, x)), advice)
		requireUsage(t, errorOf(c.Refund(ctx, q)), advice)

		// Their ids are still unused.
		raiseLevel(t, c)
		require.NoError(t, errorOf(c.Transfer(ctx, x)))
		require.NoError(t, errorOf(c.Refund(ctx, q)))
	})
}

func TestOwnerSeesOnlyItsOwnConditions(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, s := t.Context(), scene{t: t, n: n, c: c}
		ana, shop := s.open("ana:eur", "EUR"), s.open("shop:eur", "EUR")
		parts, conditions := []Part{{From: shop, To: ana}}, balanceIs(ana, "0")

		require.Equal(t, ReasonConditionFailed, c.viewer("ana").VisibleReason(ctx, ReasonConditionFailed, ana, parts))
		require.Equal(t, conditions, c.viewer("ana").VisibleConditions(ctx, conditions))

		// The shop learns nothing, although it is the only payer.
		require.Equal(t, ReasonDeclined, c.viewer("shop").VisibleReason(ctx, ReasonConditionFailed, ana, parts))
		require.Nil(t, c.viewer("shop").VisibleConditions(ctx, conditions))

		// Nor can its refund test her balance.
		paid := ok[Result](t)(c.Transfer(ctx, Transfer{From: ana, To: shop, Amount: Units(1), Overdraw: true}))
		q := Refund{Payment: paid.Transfer.ID, All: true, Owner: "shop", Conditions: conditions}
		requireUsage(t, errorOf(c.Refund(ctx, q)), "only its own accounts")
	})
}
