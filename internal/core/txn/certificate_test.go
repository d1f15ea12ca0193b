package txn

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func ring() *KeyRing {
	return &KeyRing{Bank: BankID{1}, Keys: []Key{{ID: 2, Secret: [32]byte{2}}, {ID: 1, Secret: [32]byte{1}}}}
}

func someVotes() []Vote {
	return []Vote{
		{ID: ledger.TransferID{1}, Digest: ledger.Digest{2}, Fact: ledger.FactYes, Epoch: 3},
		{ID: ledger.TransferID{4}, Digest: ledger.Digest{5}, Fact: ledger.FactAborted, Reason: ledger.ReasonTimedOut},
	}
}

func TestSignedBlockVerifies(t *testing.T) {
	b := ring().Sign(1, Stamp{}, someVotes())
	require.Equal(t, KeyID(2), b.KeyID, "the first key of the ring signs")
	require.NoError(t, ring().Verify(&b))
}

// During a key rotation, blocks signed with the old key must still verify.
func TestOldKeyIsAccepted(t *testing.T) {
	old := &KeyRing{Bank: BankID{1}, Keys: ring().Keys[1:]}
	b := old.Sign(1, Stamp{}, someVotes())
	require.NoError(t, ring().Verify(&b))
}

func TestForeignBlocksAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Block)
		want   error
	}{
		"another bank":         {func(b *Block) { b.Bank[0]++ }, ErrForeignBank},
		"unknown key":          {func(b *Block) { b.KeyID = 9 }, ErrUnknownKey},
		"the other key's id":   {func(b *Block) { b.KeyID = 1 }, ErrForged},
		"another shard":        {func(b *Block) { b.Shard++ }, ErrForged},
		"other fact":           {func(b *Block) { b.Votes[1].Fact = ledger.FactYes }, ErrForged},
		"other reason":         {func(b *Block) { b.Votes[1].Reason = ledger.ReasonCancelled }, ErrForged},
		"other epoch":          {func(b *Block) { b.Votes[0].Epoch++ }, ErrForged},
		"other id":             {func(b *Block) { b.Votes[0].ID[15]++ }, ErrForged},
		"other content":        {func(b *Block) { b.Votes[0].Digest[0]++ }, ErrForged},
		"a missing vote":       {func(b *Block) { b.Votes = b.Votes[:1] }, ErrForged},
		"an extra vote":        {func(b *Block) { b.Votes = append(b.Votes, Vote{}) }, ErrForged},
		"votes in other order": {func(b *Block) { b.Votes[0], b.Votes[1] = b.Votes[1], b.Votes[0] }, ErrForged},
		"a version added":      {func(b *Block) { b.Placement = 2 }, ErrForged},
		"no MAC":               {func(b *Block) { b.MAC = [32]byte{} }, ErrForged},
	} {
		b := ring().Sign(1, Stamp{}, someVotes())
		c.change(&b)
		require.ErrorIs(t, ring().Verify(&b), c.want, name)
	}
}

// FuzzForgery checks that a block with a forged MAC is rejected, whatever its content.
func FuzzForgery(f *testing.F) {
	b := ring().Sign(1, Stamp{}, someVotes())
	f.Add(AppendVote(nil, &b.Votes[0]), b.MAC[:], uint32(1), uint32(2))
	f.Add(b.AppendSlots(nil), []byte("another MAC"), uint32(0), uint32(b.KeyID))
	f.Add(b.AppendSlots(nil), b.MAC[:], uint32(0), uint32(b.KeyID))
	f.Fuzz(func(t *testing.T, slots, mac []byte, shardID, key uint32) {
		forged := Block{Bank: BankID{1}, Shard: b.Shard, KeyID: KeyID(key)}
		if !forged.DecodeSlots(slots) {
			return
		}
		copy(forged.MAC[:], mac)
		if shardID != 0 {
			forged.Shard = 2
		}
		if reflect.DeepEqual(forged, b) { // the signed block itself is no forgery
			return
		}
		require.Error(t, ring().Verify(&forged), "accepted a forged block")
	})
}
