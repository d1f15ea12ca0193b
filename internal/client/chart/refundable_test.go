package chart

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

const network = shard.Exchange + 1

func upgradedBank(t *testing.T) *bank {
	b := newBank(t)
	for i := range b.shards {
		b.shards[i].Level = ledger.LevelControls
	}
	return b
}

func ofNetwork(kind ledger.ChartKind, t ledger.AccountType, refundable *bool) *Update {
	return &Update{Entry: ledger.ChartEntry{Kind: kind, Text: "@network", Type: t}, Refundable: refundable}
}

// wantRefundable checks on how many shards @network is usable and refundable.
func (b *bank) wantRefundable(want int) {
	b.t.Helper()
	got := 0
	for _, c := range b.read() {
		if c.Chart.Usable == len(c.Chart.Accounts) && c.Chart.Refundable(network) {
			got++
		}
	}
	require.Equal(b.t, want, got)
}

func TestInterruptedUpdateDoesNotLeaveAnAccountRefundable(t *testing.T) {
	for _, kind := range []ledger.ChartKind{ledger.ChartOpen, ledger.ChartType} {
		for steps := range 7 {
			b := upgradedBank(t)
			if kind == ledger.ChartType {
				b.complete(ofNetwork(ledger.ChartOpen, ledger.TypeAsset, nil))
			}
			b.run(ofNetwork(kind, ledger.TypeLiability, new(false)), steps)
			b.wantRefundable(0)
			b.complete(ofNetwork(kind, ledger.TypeLiability, new(false)))
			b.wantRefundable(0)
			b.complete(ofNetwork(ledger.ChartType, 0, new(true)))
			b.wantRefundable(3)
		}
	}
}

func TestSlowUpdateDoesNotUndoALaterRefundSetting(t *testing.T) {
	for _, slow := range []*Update{
		ofNetwork(ledger.ChartType, 0, new(true)),
		ofNetwork(ledger.ChartType, ledger.TypeRevenue, new(true)),
	} {
		b := upgradedBank(t)
		b.complete(opening("@network"))
		if slow.Entry.Type == 0 {
			b.complete(ofNetwork(ledger.ChartType, 0, new(false)))
		}
		b.run(slow, 1)
		b.complete(ofNetwork(ledger.ChartType, 0, new(false)))
		b.complete(slow)
		b.wantRefundable(0)
	}
}

func TestRefundSettingNeedsItsLevelOnEveryShard(t *testing.T) {
	b := upgradedBank(t)
	b.shards[2].Level = ledger.LevelCorrections
	_, err := ofNetwork(ledger.ChartOpen, ledger.TypeLiability, new(false)).Next(b.read())
	require.ErrorIs(t, err, ErrRefundLevel, "the first step")
	b.complete(ofNetwork(ledger.ChartOpen, ledger.TypeLiability, new(true)))
}
