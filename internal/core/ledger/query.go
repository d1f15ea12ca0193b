package ledger

import (
	"math/big"
	"math/bits"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Shard returns the shard whose state this is.
func (s *State) Shard() shard.ID { return s.shard }

// Applied returns the raft index and term of the last applied entry; zeros before the first.
func (s *State) Applied() (index, term uint64) { return s.index, s.term }

// Genesis returns how the shard was opened, nil before that. The caller must not change it.
func (s *State) Genesis() *Genesis { return s.genesis }

// Lookup returns what the shard holds for an id; false: nothing, state NONE.
func (s *State) Lookup(id TransferID) (Outcome, bool) {
	position, ok := s.find(id)
	if !ok {
		return Outcome{}, false
	}
	var r Row
	s.readOutcome(position, &r)
	position = r.Position
	o := Outcome{
		State: r.State, Reason: r.Reason, Wildcard: r.Wildcard,
		HasRecord: r.Kind != RowTombstone, Digest: r.Digest,
		VoteEpoch: r.Epoch, Account: r.Account, Available: r.available(),
		Index: r.Index, TimeNs: r.TimeNs, VotePos: position,
		DateNs: r.DateNs(), Timed: r.certifiesTime(), requested: r.Requested(),
	}
	if o.HasRecord {
		o.Record = r.Record
	}
	if o.HasRecord && r.Record.Linked() {
		o.Rest = s.operationAt(position)[1:]
		if r.Kind != RowIntra {
			o.Digest = o.Operation().Digest()
		}
		if r.State == Aborted && o.Account == 0 {
			o.Account, o.Available = s.explain(position)
		}
	}
	if r.State == Committed {
		o.CommitEpoch = r.Epoch
	}
	if r.State != Prepared {
		o.FinalPos = position
	}
	if r.Prev != 0 {
		o.VotePos = r.Prev - 1
		s.history.Read(o.VotePos, &r)
		o.VoteEpoch = r.Epoch
	}
	o.ActorLink = r.ActorLink
	return o, true
}

// Account returns an account of this shard as it is now. Of the bank's own accounts it is the part in the currency of the founding accounts.
func (s *State) Account(a shard.Account) (Account, bool) {
	if s.genesis == nil {
		return Account{}, false
	}
	return s.Part(a, s.genesis.Currency)
}

// Part is Account for a currency, which counts for the bank's own accounts alone.
func (s *State) Part(a shard.Account, c shard.Currency) (Account, bool) {
	i := s.accounts.Find(a, c)
	if i == accounts.NoSlot {
		return Account{}, false
	}
	return s.accounts.At(i).Account, true
}

// Parts returns an account; of the bank's own ones this shard's part in each currency.
func (s *State) Parts(a shard.Account) (parts []Account) {
	for slot := range s.accounts.FindAll(a) {
		parts = append(parts, s.accounts.At(slot).Account)
	}
	return parts
}

// Customers returns how many accounts of customers there are.
func (s *State) Customers() int { return s.accounts.Customers() }

// PreparedCount returns how many transfers are in P.
func (s *State) PreparedCount() int { return s.prepared.byID.Len() }

// Prepared returns the transfers in P in vote order.
func (s *State) Prepared() []TransferID { return s.FirstPrepared(s.PreparedCount()) }

// FirstPrepared returns the oldest transfers in P in vote order, up to a limit.
func (s *State) FirstPrepared(limit int) []TransferID {
	ids := make([]TransferID, 0, min(limit, s.PreparedCount()))
	for n := range s.prepared.all {
		if len(ids) == limit {
			break
		}
		ids = append(ids, n.record.ID())
	}
	return ids
}

// OldestPrepared returns the transfer in P that was voted on first; false: P is empty.
func (s *State) OldestPrepared() (TransferID, bool) {
	for n := range s.prepared.all {
		return n.record.ID(), true
	}
	return TransferID{}, false
}

// VoteAt returns the transfer in P whose vote stands at a position of history.
func (s *State) VoteAt(position uint64) (TransferID, bool) {
	i := s.prepared.search(position)
	if i == len(s.prepared.votes) || s.prepared.votes[i].position != position || s.prepared.votes[i].at == 0 {
		return TransferID{}, false
	}
	return s.prepared.nodes[s.prepared.votes[i].at].record.ID(), true
}

// PreparedOn returns the transfers in P that touch an account, in vote order; of the bank's own accounts by currency.
func (s *State) PreparedOn(a shard.Account) (ids []TransferID) {
	for slot := range s.accounts.FindAll(a) {
		ids = append(ids, s.prepared.ids(s.accounts.At(slot).Prepared)...)
	}
	return ids
}

// HasPreparedOn reports whether PreparedOn would return a transfer.
func (s *State) HasPreparedOn(a shard.Account) bool {
	for slot := range s.accounts.FindAll(a) {
		if s.accounts.At(slot).Prepared.Head != 0 {
			return true
		}
	}
	return false
}

// RowCount returns the number of rows of history.
func (s *State) RowCount() uint64 { return s.history.Len() }

// Rows returns up to n rows from a position on.
func (s *State) Rows(from uint64, n int) []Row {
	length := s.history.Len()
	if from >= length || n <= 0 {
		return nil
	}
	rows := make([]Row, min(uint64(n), length-from))
	for i := range rows {
		s.history.Read(from+uint64(i), &rows[i])
	}
	return rows
}

// RawRows returns up to n rows from a position on, as Row.Encode writes them.
func (s *State) RawRows(from uint64, n int) (raw []byte) {
	to := min(from+uint64(n), s.history.Len())
	if from < to {
		raw = make([]byte, 0, (to-from)*RowSize)
	}
	for from < to {
		was := len(raw)
		raw = s.history.Raw(raw, from, int(to-from))
		from += uint64((len(raw) - was) / RowSize)
	}
	return raw
}

// RowsOf returns the rows of one transfer, oldest first.
func (s *State) RowsOf(id TransferID) []Row {
	position, ok := s.find(id)
	if !ok {
		return nil
	}
	var rows []Row
	for next := position + 1; next != 0; next = rows[len(rows)-1].Prev {
		var r Row
		s.history.Read(next-1, &r)
		rows = append(rows, r)
	}
	slices.Reverse(rows)
	return rows
}

// Hash returns the state hash: the sum modulo 2^64 of a mix of every account and of what is known of
// audits.
func (s *State) Hash() uint64 { return s.accounts.Hash() + s.audit.hash() }

// Chain returns the CRC32C and the SHA-256 over every applied entry and its results.
func (s *State) Chain() (crc uint32, sum [32]byte) { return s.chain.crc, s.chain.sum }

// Hashes returns the hashes kept at multiples of 64, newest last.
func (s *State) Hashes() []HashPoint { return slices.Clone(s.chain.kept()) }

// Total returns the sum of the customers' posted balances in the currency of the founding accounts.
func (s *State) Total() *big.Int {
	if s.genesis == nil {
		return new(big.Int)
	}
	return s.Count().Tally().sums.of(s.genesis.Currency)[0].big()
}

// Negative returns how many accounts are below their floor though no credit line was lowered: 0, or the ledger is wrong.
func (s *State) Negative() int {
	n := 0
	for _, a := range s.accounts.All {
		if a.BelowFloor() != a.Lowered {
			n++
		}
	}
	return n
}

// wideSum adds up amounts without a bound that accounts can reach.
type wideSum struct {
	lo, mid, hi uint64
}

func (w *wideSum) add(a Amount) {
	var carry uint64
	w.lo, carry = bits.Add64(w.lo, a.Lo, 0)
	w.mid, carry = bits.Add64(w.mid, a.Hi, carry)
	w.hi += carry
}

func (w *wideSum) big() *big.Int {
	n := new(big.Int).SetUint64(w.hi)
	n.Lsh(n, 128)
	return n.Or(n, Amount{Lo: w.lo, Hi: w.mid}.Big())
}

// Read copies the row at a position below RowCount into r. It fails as History.Read does.
func (s *State) Read(position uint64, r *Row) { s.history.Read(position, r) }
