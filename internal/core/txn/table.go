package txn

import (
	"crypto/hmac"
	"crypto/sha256"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Table is a placement table that a server has signed. It lists all splits since the bank's
// founding, so a receiver can skip versions. Servers sign only applied state, so the signature
// proves that every split has happened. The zero Table is the founding table, and needs no
// signature.
type Table struct {
	Splits []shard.Split
	KeyID  KeyID
	MAC    [32]byte
}

// Version returns the version of the table.
func (t *Table) Version() shard.Version { return shard.FirstVersion + shard.Version(len(t.Splits)) }

// tableContext separates the MACs of tables from any other use of the key.
const tableContext = "raftbank table"

// SignTable returns the table with the given splits, which it does not copy.
func (r *KeyRing) SignTable(splits []shard.Split) Table {
	if len(splits) == 0 {
		return Table{}
	}
	key := &r.Keys[0]
	return Table{Splits: splits, KeyID: key.ID, MAC: r.macOf(key, tableContext, ledger.AppendSplits(nil, splits))}
}

// VerifyTable checks that a server of this bank signed the table.
// Errors: ErrUnknownKey; ErrForged, also for a table of another bank.
func (r *KeyRing) VerifyTable(t *Table) error {
	if len(t.Splits) == 0 {
		return nil
	}
	return r.verifyMAC(t.KeyID, t.MAC[:], tableContext, ledger.AppendSplits(nil, t.Splits))
}

// macOf returns the MAC of a message of this bank.
func (r *KeyRing) macOf(k *Key, context string, message []byte) (mac [32]byte) {
	h := hmac.New(sha256.New, k.Secret[:])
	h.Write([]byte(context))
	h.Write(r.Bank[:])
	h.Write(message)
	h.Sum(mac[:0])
	return mac
}

func (r *KeyRing) verifyMAC(id KeyID, mac []byte, context string, message []byte) error {
	for i := range r.Keys {
		if r.Keys[i].ID != id {
			continue
		}
		if want := r.macOf(&r.Keys[i], context, message); !hmac.Equal(want[:], mac) {
			return ErrForged
		}
		return nil
	}
	return ErrUnknownKey
}
