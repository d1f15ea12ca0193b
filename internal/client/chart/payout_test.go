package chart

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func bankWithPayoutSettings(t *testing.T) *bank {
	b := newBank(t)
	for i := range b.shards {
		b.shards[i].Level = ledger.LevelBlocks
	}
	return b
}

func withPayout(u *Update, payout bool) *Update {
	u.Payout = &payout
	return u
}

// shardsTakingFees returns on how many shards @network is usable, but not a payout account.
func (b *bank) shardsTakingFees() (count int) {
	for _, c := range b.read() {
		account := c.Chart.Account(network)
		usable := account != nil && c.Chart.Usable == len(c.Chart.Accounts)
		if usable && !account.TakesPayouts() {
			count++
		}
	}
	return count
}

func TestInterruptedUpdateLeavesAPayoutAccountOne(t *testing.T) {
	for name, c := range map[string]struct{ before, update *Update }{
		"a new account": {update: ofNetwork(ledger.ChartOpen, ledger.TypeLiability, nil)},
		"an asset becomes a liability": {
			before: ofNetwork(ledger.ChartOpen, ledger.TypeAsset, nil),
			update: ofNetwork(ledger.ChartType, ledger.TypeLiability, nil),
		},
		"an account becomes refundable": {
			before: ofNetwork(ledger.ChartOpen, ledger.TypeLiability, new(false)),
			update: ofNetwork(ledger.ChartType, 0, new(true)),
		},
	} {
		for steps := range 7 {
			b := bankWithPayoutSettings(t)
			if c.before != nil {
				b.complete(new(*c.before))
			}

			// A client dies after some steps.
			b.run(withPayout(new(*c.update), true), steps)
			require.Zero(t, b.shardsTakingFees(), "%s, after %d steps", name, steps)

			// A repetition completes its work.
			b.complete(withPayout(new(*c.update), true))
			require.Zero(t, b.shardsTakingFees(), name)
			b.wantRefundable(3)

			// Now only the mark makes it a payout account.
			b.complete(withPayout(ofNetwork(ledger.ChartType, 0, nil), false))
			require.Equal(t, 3, b.shardsTakingFees(), name)
		}
	}
}

func TestSlowUpdateDoesNotUndoALaterPayoutMark(t *testing.T) {
	b := bankWithPayoutSettings(t)
	b.complete(withPayout(opening("@network"), true))

	// One client removes the mark on the first shard, and another one sets it again.
	slow := withPayout(ofNetwork(ledger.ChartType, 0, nil), false)
	b.run(slow, 1)
	b.complete(withPayout(ofNetwork(ledger.ChartType, 0, nil), true))

	b.complete(slow)
	require.Zero(t, b.shardsTakingFees())
}

func TestPayoutMarkNeedsItsLevelOnEveryShard(t *testing.T) {
	b := bankWithPayoutSettings(t)
	b.shards[2].Level = ledger.LevelSafeguards
	_, err := withPayout(opening("@network"), true).Next(b.read())
	require.ErrorIs(t, err, ErrPayoutLevel)

	// False needs no entry, so it needs no upgrade either.
	b.complete(withPayout(opening("@network"), false))
}
