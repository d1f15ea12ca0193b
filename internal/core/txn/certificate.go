package txn

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// BankID names the bank; drawn when its key file is made.
type BankID [16]byte

// KeyID names one key of the bank's key file.
type KeyID uint32

// Key is one key known to servers alone.
type Key struct {
	ID     KeyID
	Secret [32]byte
}

// PublicKey is what clients may know of a Key (package keys): its number, the public half of what signs tokens, and the SHA-256 of
// the public half of the servers' TLS key. In an open bank only the number is set.
type PublicKey struct {
	ID      KeyID
	Tokens  [32]byte
	Servers [32]byte
}

// KeyRing holds the keys of a bank: it signs with the first and accepts any.
type KeyRing struct {
	Bank BankID
	Keys []Key
	Open bool // clients need no token (package keys)
}

// Vote is one certified fact about a transfer at the block's shard.
type Vote struct {
	ID     ledger.TransferID
	Digest ledger.Digest
	Fact   ledger.Fact
	Reason ledger.Reason // why it aborted, for display
	Epoch  uint32
	// TimeNs is the time of the vote for YES, and the commit time for COMMITTED. It is 0 for other
	// facts, and if the vote, or for COMMITTED any vote, was cast below ledger.LevelFacts.
	TimeNs int64
	// TextHash identifies the stored text and actor if this is the text shard (text.go). It decides nothing.
	TextHash uint64
}

// Stamp says when a shard signed: what it names, the shard's log held and had committed then.
type Stamp struct {
	Term  uint64         // the signing replica's
	Entry ledger.EntryID // an applied entry, no older than the votes; zero if they predate the log
}

// Block is a list of facts stated by one shard under one MAC, so that a batch pays one MAC and not
// thousands. Votes of one block share a participant set, so that forwarding a block tells a shard
// nothing of strangers. Facts are permanent: a copy of any age is valid.
type Block struct {
	Bank  BankID
	Shard shard.ID
	KeyID KeyID
	Stamp Stamp
	Votes []Vote
	MAC   [32]byte
	// Placement is the version of the signer's table, or 0 for the first. Read it with Version.
	Placement shard.Version
}

// Version returns the version of the table that the signer had. A receiver with an older table must
// not use the block: by the signer's table, the signer may be a bystander.
func (b *Block) Version() shard.Version { return max(b.Placement, shard.FirstVersion) }

// Errors of Verify.
var (
	ErrUnknownKey  = errors.New("certificate: key id is not in the key file")
	ErrForeignBank = errors.New("certificate: issued by another bank")
	ErrForged      = errors.New("certificate: MAC does not match")
)

// blockContext separates these MACs from any other use of the key.
const blockContext = "raftbank/2 block"

// Sign is SignAt for a shard that has the founding table.
func (r *KeyRing) Sign(s shard.ID, at Stamp, votes []Vote) Block {
	return r.SignAt(s, shard.FirstVersion, at, votes)
}

// SignAt returns a block of votes stated by a shard whose table has the given version. It panics if
// the ring holds no key.
func (r *KeyRing) SignAt(s shard.ID, v shard.Version, at Stamp, votes []Vote) Block {
	b := Block{Bank: r.Bank, Shard: s, KeyID: r.Keys[0].ID, Stamp: at, Votes: votes}
	if v > shard.FirstVersion {
		b.Placement = v
	}
	b.MAC = b.mac(&r.Keys[0])
	return b
}

// Verify checks that a server of this bank stated the block.
// Errors: ErrForeignBank, ErrUnknownKey, ErrForged.
func (r *KeyRing) Verify(b *Block) error {
	if b.Bank != r.Bank {
		return ErrForeignBank
	}
	for i := range r.Keys {
		if r.Keys[i].ID != b.KeyID {
			continue
		}
		want := b.mac(&r.Keys[i])
		if !hmac.Equal(want[:], b.MAC[:]) {
			return ErrForged
		}
		return nil
	}
	return ErrUnknownKey
}

// macVotes is how many votes are encoded at a time for their MAC: few enough to be still near when they are hashed.
const macVotes = 32

func (b *Block) mac(k *Key) [32]byte {
	var room [macVotes * VoteSize]byte
	buf := append(room[:0], blockContext...)
	buf = append(buf, b.Bank[:]...)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.Shard))
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.KeyID))
	buf = b.Stamp.AppendTo(buf)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.Slots()))
	h := hmac.New(sha256.New, k.Secret[:])
	h.Write(buf)
	for votes := range slices.Chunk(b.Votes, macVotes) {
		buf = room[:0]
		for i := range votes {
			buf = AppendVote(buf, &votes[i])
		}
		h.Write(buf)
	}
	for rest := detailed(b.Votes); len(rest) > 0; {
		for buf = room[:0]; len(rest) > 0 && len(buf) < len(room); {
			buf, rest = appendDetails(buf, rest)
		}
		h.Write(buf)
	}
	h.Write(b.appendVersion(room[:0]))
	var out [32]byte
	h.Sum(out[:0])
	return out
}

// StampSize is the size in bytes of an encoded Stamp.
const StampSize = 3 * 8

// AppendTo appends the fixed encoding of the stamp, which is also what the MAC covers: term, index and term of the entry.
func (t *Stamp) AppendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, t.Term)
	b = binary.LittleEndian.AppendUint64(b, t.Entry.Index)
	return binary.LittleEndian.AppendUint64(b, t.Entry.Term)
}
