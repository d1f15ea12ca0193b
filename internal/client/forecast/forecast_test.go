package forecast

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func oneCluster() *shard.Topology {
	t := shard.DefaultTopology()
	t.Clusters = t.Clusters[:1]
	return t
}

func sampleOf(n int, accounts func(customer, shop shard.Account) (from, to shard.Account)) (sample []ledger.Operation) {
	random := rand.New(rand.NewPCG(1, 2))
	owner := func() shard.Account { return shard.InSeries(shard.SeriesOf(fmt.Sprint("o", random.Uint32())), 1) }
	for range n {
		from, to := accounts(owner(), owner()+1)
		sample = append(sample, ledger.Operation{ledger.Transfer{Debit: from, Credit: to, Amount: ledger.Units(1)}.Record()})
	}
	return sample
}

// These choose the accounts of a payment. @fees is routed like a sales account.
func direct(customer, shop shard.Account) (from, to shard.Account) { return customer, shop }
func sales(customer, _ shard.Account) (from, to shard.Account)     { return customer, shard.Fees }
func onePayer(_, _ shard.Account) (from, to shard.Account)         { return 1, shard.Fees }

func TestSplitOfTheFirstCluster(t *testing.T) {
	for _, c := range []struct {
		name                  string
		bank                  *shard.Topology
		accounts              func(_, _ shard.Account) (_, _ shard.Account)
		crossing, least, most float64
	}{
		{"direct payments lose", oneCluster(), direct, 0.5, 0.65, 0.9},
		{"sales accounts gain", oneCluster(), sales, 0, 1.5, 2},
		{"one payer gains nothing", oneCluster(), onePayer, 0, 1, 1},
		{"the other clusters stay the limit", shard.DefaultTopology(), sales, 0, 1, 1.05},
	} {
		f := Splits(c.bank, sampleOf(MaxSample, c.accounts))
		s := f.Of("C1")
		require.NotNil(t, s, c.name)
		require.InDelta(t, c.crossing, s.CrossShare, 0.03, c.name)
		require.GreaterOrEqual(t, s.Capacity, c.least, c.name)
		require.LessOrEqual(t, s.Capacity, c.most, c.name)
	}
}

// With n clusters, a payment between two random owners crosses with a probability of (n-1)/n.
func TestSplitOfEveryCluster(t *testing.T) {
	f := Splits(shard.DefaultTopology(), sampleOf(MaxSample, direct))
	require.InDelta(t, 2./3, f.CrossShare, 0.03)
	require.InDelta(t, 5./6, f.All.CrossShare, 0.03)
	require.GreaterOrEqual(t, f.All.Capacity, 1.3)
}

// The split of one cluster into two needs a sample of 2 * minPerCluster = 500 payments.
func TestSmallSampleCannotTell(t *testing.T) {
	for _, n := range []int{0, 499} {
		f := Splits(oneCluster(), sampleOf(n, direct))
		require.NotEmpty(t, f.CannotTell, "%d payments", n)
		require.Nil(t, f.Splits, "%d payments", n)
	}
}
