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

// BankID identifies a bank. It is chosen at random when the bank's key file is created.
type BankID [16]byte

// KeyID identifies a key in the bank's key file.
type KeyID uint32

// Key is a secret key of the bank. Only servers know it.
type Key struct {
	ID     KeyID
	Secret [32]byte
}

// PublicKey is the part of a Key that clients may know. Package keys derives it. In an open bank,
// only ID is set.
type PublicKey struct {
	ID KeyID
	// Tokens is the public key that verifies tokens.
	Tokens [32]byte
	// Servers is the SHA-256 hash of the servers' public TLS key.
	Servers [32]byte
}

// KeyRing holds the keys of a bank. It signs with the first key and verifies with any of them,
// which allows keys to be rotated.
type KeyRing struct {
	Bank BankID
	Keys []Key
	Open bool // the bank is open: clients need no token
}

// Vote is one fact in a Block: the signing shard's YES, ABORTED or COMMITTED for one id and digest.
type Vote struct {
	ID     ledger.TransferID
	Digest ledger.Digest
	Fact   ledger.Fact
	Reason ledger.Reason // for ABORTED: the reason, which is only reported
	// Epoch is the audit epoch of the vote, or the commit epoch for COMMITTED.
	Epoch uint32
	// TimeNs is the time of the vote for YES, and the commit time for COMMITTED. It is 0 for other
	// facts. It is also 0 if the vote (for COMMITTED, any participant's vote) was cast below
	// ledger.LevelFacts.
	TimeNs int64
	// TextHash identifies the stored text and actor if the signer is the text shard (text.go). It
	// never affects the outcome.
	TextHash uint64
}

// Stamp records the state of the signer's log at the time of signing. Other shards remember it, so
// that they can detect if the signer's cluster later loses committed entries
// (docs/internals/protocol/lost-data.md).
type Stamp struct {
	Term  uint64         // the signing replica's term
	Entry ledger.EntryID // an applied entry, no older than the votes; zero if they predate the log
}

// Block is a certificate block: a list of facts that one shard has signed with one MAC, so that a
// batch needs one MAC instead of thousands. All transfers in a block have the same participants, so
// forwarding it reveals nothing to a shard about transfers in which it takes no part.
//
// Facts never change, so a block does not expire with time. However, each new leader announces its
// term to the other shards in a greeting (ledger.Greeting), and they then ignore its shard's blocks
// from earlier terms: see Participant.accepts.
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

// Version returns the version of the signer's placement table. A receiver with an older table must
// not use the block, because the signer may be a bystander under the newer table.
func (b *Block) Version() shard.Version { return max(b.Placement, shard.FirstVersion) }

// Errors of Verify.
var (
	ErrUnknownKey  = errors.New("certificate: key id is not in the key file")
	ErrForeignBank = errors.New("certificate: issued by another bank")
	ErrForged      = errors.New("certificate: MAC does not match")
)

// blockContext separates these MACs from any other use of the key. It is not an import path, and must
// never change: servers of different releases verify each other's certificates.
const blockContext = "raftbank/2 block"

// Sign is SignAt for a shard that has the founding table.
func (r *KeyRing) Sign(s shard.ID, at Stamp, votes []Vote) Block {
	return r.SignAt(s, shard.FirstVersion, at, votes)
}

// SignAt signs votes in the name of shard s, whose placement table has version v. It panics if the
// ring has no key.
func (r *KeyRing) SignAt(s shard.ID, v shard.Version, at Stamp, votes []Vote) Block {
	b := Block{Bank: r.Bank, Shard: s, KeyID: r.Keys[0].ID, Stamp: at, Votes: votes}
	if v > shard.FirstVersion {
		b.Placement = v
	}
	b.MAC = b.mac(&r.Keys[0])
	return b
}

// Verify checks that a server of this bank signed the block.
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

// macVotes is how many votes mac encodes at a time. The buffer is small, so that it is still in the
// CPU cache when it is hashed.
const macVotes = 32

// mac returns the HMAC-SHA-256 of the block's header and of its slots, as AppendSlots encodes them.
func (b *Block) mac(k *Key) [32]byte {
	var scratch [macVotes * VoteSize]byte
	buf := append(scratch[:0], blockContext...)
	buf = append(buf, b.Bank[:]...)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.Shard))
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.KeyID))
	buf = b.Stamp.AppendTo(buf)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(b.Slots()))
	h := hmac.New(sha256.New, k.Secret[:])
	h.Write(buf)
	for votes := range slices.Chunk(b.Votes, macVotes) {
		buf = scratch[:0]
		for i := range votes {
			buf = AppendVote(buf, &votes[i])
		}
		h.Write(buf)
	}
	for rest := detailed(b.Votes); len(rest) > 0; {
		for buf = scratch[:0]; len(rest) > 0 && len(buf) < len(scratch); {
			buf, rest = appendDetails(buf, rest)
		}
		h.Write(buf)
	}
	h.Write(b.appendVersion(scratch[:0]))
	var out [32]byte
	h.Sum(out[:0])
	return out
}

// StampSize is the size in bytes of an encoded Stamp.
const StampSize = 3 * 8

// AppendTo appends the stamp as the MAC covers it: Term, Entry.Index and Entry.Term.
func (t *Stamp) AppendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, t.Term)
	b = binary.LittleEndian.AppendUint64(b, t.Entry.Index)
	return binary.LittleEndian.AppendUint64(b, t.Entry.Term)
}
