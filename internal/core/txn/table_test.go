package txn

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func twoSplits() []shard.Split {
	return []shard.Split{
		{Parent: 1, Child: 4, Servers: []shard.Server{{ID: 10, Addr: "a:1"}}},
		{Parent: 4, Child: 5, Servers: []shard.Server{{ID: 11, Addr: "b:1"}}},
	}
}

func TestTableSignature(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Table)
		want   error
	}{
		"unchanged":       {func(*Table) {}, nil},
		"founding":        {func(t *Table) { *t = Table{} }, nil},
		"a missing split": {func(t *Table) { t.Splits = t.Splits[:1] }, ErrForged},
		"an extra split":  {func(t *Table) { t.Splits = append(t.Splits, shard.Split{Parent: 2, Child: 6}) }, ErrForged},
		"other parent":    {func(t *Table) { t.Splits[1].Parent = 2 }, ErrForged},
		"other address":   {func(t *Table) { t.Splits[0].Servers[0].Addr = "c:1" }, ErrForged},
		"unknown key":     {func(t *Table) { t.KeyID = 9 }, ErrUnknownKey},
		"older key":       {func(t *Table) { *t = (&KeyRing{Bank: ring().Bank, Keys: ring().Keys[1:]}).SignTable(t.Splits) }, nil},
		"another bank":    {func(t *Table) { *t = (&KeyRing{Keys: ring().Keys}).SignTable(t.Splits) }, ErrForged},
	} {
		table := ring().SignTable(twoSplits())
		c.change(&table)
		require.ErrorIs(t, ring().VerifyTable(&table), c.want, name)
	}
}

func TestPlanCertificateStatesOneFact(t *testing.T) {
	plan := ledger.Plan{Number: 1, Version: 2, Split: twoSplits()[0]}
	opened := ring().SignPlan(PlanOpened, plan)
	require.NoError(t, ring().VerifyPlan(PlanOpened, plan, opened))
	require.Error(t, ring().VerifyPlan(PlanCancelled, plan, opened), "an opened plan counts as cancelled")
	for n := range opened {
		require.Error(t, ring().VerifyPlan(PlanOpened, plan, opened[:n]), "the first %d bytes of a certificate are accepted", n)
	}
}

func TestBlockCarriesItsVersion(t *testing.T) {
	signed := ring().SignAt(1, 3, Stamp{}, someVotes())

	// The version travels in the slots.
	relayed := signed
	relayed.Votes, relayed.Placement = nil, 0
	require.True(t, relayed.DecodeSlots(signed.AppendSlots(nil)))
	require.Equal(t, signed, relayed)
	require.NoError(t, ring().Verify(&relayed))

	// The signature covers it.
	for _, older := range []shard.Version{0, 2} {
		relayed.Placement = older
		require.Error(t, ring().Verify(&relayed), "version 3 passes as %d", older)
	}

	// The first version takes no slot.
	first := ring().SignAt(1, shard.FirstVersion, Stamp{}, someVotes())
	require.Equal(t, len(first.Votes), first.Slots())
}

// FuzzBlockSlots: any input decodes to a block that encodes to the same bytes, or is refused.
func FuzzBlockSlots(f *testing.F) {
	b := ring().SignAt(1, 2, Stamp{}, someVotes())
	slots := b.AppendSlots(nil)
	f.Add(slots)
	f.Add(slices.Concat(slots, slots[len(slots)-VoteSize:]))
	f.Add(slots[1:])
	f.Fuzz(func(t *testing.T, in []byte) {
		var b Block
		if b.DecodeSlots(in) {
			require.Equal(t, string(in), string(b.AppendSlots(nil)))
			require.Equal(t, len(in), b.Slots()*VoteSize)
		}
	})
}
