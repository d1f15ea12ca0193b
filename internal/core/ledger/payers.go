package ledger

import "raftbank/internal/core/shard"

// Payer is a customer account that has made a payment. Only such an account can ever have been
// overdrawn.
type Payer struct {
	Slot            uint64
	Number          shard.Account
	Name            string
	Currency        shard.Currency
	Debits, Credits Amount // posted
	LastRow         uint64 // as Cursor.Row
}

// Payers returns the payers in up to n consecutive slots, starting at from. next is the slot at
// which to continue, or 0 at the end.
func (s *State) Payers(from, n uint64) (payers []Payer, next uint64) {
	for slot := from; slot < uint64(s.accounts.Len()); slot++ {
		if slot-from == n {
			return payers, slot
		}
		if a := s.accounts.At(int(slot)); !a.Bank && !a.DebitsPosted.IsZero() {
			id := s.accounts.Identity(int(slot))
			payers = append(payers, Payer{
				Slot: slot, Number: id.Number, Name: id.Name, Currency: a.Currency,
				Debits: a.DebitsPosted, Credits: a.CreditsPosted, LastRow: a.LastRow,
			})
		}
	}
	return payers, 0
}
