package ledger

import (
	"math/big"
	"math/bits"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Shard returns the shard that this state belongs to.
func (s *State) Shard() shard.ID { return s.shard }

// Applied returns the Raft index and term of the last applied entry, or zeros if there is none.
func (s *State) Applied() (index, term uint64) { return s.index, s.term }

// Genesis returns the shard's GENESIS, or nil until it is applied. The caller must not change it.
func (s *State) Genesis() *Genesis { return s.genesis }

// Knows reports whether Lookup would find an id, without decoding its rows.
func (s *State) Knows(id TransferID) bool {
	_, ok := s.find(id)
	return ok
}

// Lookup returns what the shard has recorded about an id, or false if the id's state is None.
func (s *State) Lookup(id TransferID) (Outcome, bool) {
	o, ok := s.LookupNewest(id)
	if o.VotePos < o.FinalPos {
		var vote Row
		s.history.Read(o.VotePos, &vote)
		o.VoteEpoch = vote.Epoch
		o.ActorLink = vote.ActorLink
	}
	return o, ok
}

// LookupNewest is like Lookup, but does not read the vote of a finished transfer, which may be much
// older than its outcome. VoteEpoch and ActorLink are then not valid.
func (s *State) LookupNewest(id TransferID) (Outcome, bool) {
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
			o.Account, o.Available = s.refusalDetails(position)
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
	}
	o.ActorLink = r.ActorLink
	return o, true
}

// Account returns the current state of an account on this shard. For a company account, it returns
// this shard's share in the founding currency.
func (s *State) Account(a shard.Account) (Account, bool) {
	if s.genesis == nil {
		return Account{}, false
	}
	return s.Share(a, s.genesis.Currency)
}

// Share is like Account, but returns a company account's share in currency c. For a customer's
// account, c is ignored.
func (s *State) Share(a shard.Account, c shard.Currency) (Account, bool) {
	i := s.accounts.Find(a, c)
	if i == accounts.NoSlot {
		return Account{}, false
	}
	return s.accounts.At(i).Account, true
}

// Shares returns this shard's share of a company account in each currency. For a customer's
// account, it returns only that account.
func (s *State) Shares(a shard.Account) (parts []Account) {
	for slot := range s.accounts.FindAll(a) {
		parts = append(parts, s.accounts.At(slot).Account)
	}
	return parts
}

// Customers returns the number of customer accounts.
func (s *State) Customers() int { return s.accounts.Customers() }

// IsPrepared reports whether a transfer is prepared. It reads no row.
func (s *State) IsPrepared(id TransferID) bool { return s.prepared.at(id) != 0 }

// PreparedCount returns the number of prepared transfers.
func (s *State) PreparedCount() int { return s.prepared.byID.Len() }

// Prepared returns the prepared transfers in vote order.
func (s *State) Prepared() []TransferID { return s.FirstPrepared(s.PreparedCount()) }

// FirstPrepared returns the oldest prepared transfers in vote order, up to a limit.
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

// OldestPrepared returns the prepared transfer with the oldest vote, or false if there is none.
func (s *State) OldestPrepared() (TransferID, bool) {
	for n := range s.prepared.all {
		return n.record.ID(), true
	}
	return TransferID{}, false
}

// VoteAt returns the prepared transfer whose vote is at a position of the history.
func (s *State) VoteAt(position uint64) (TransferID, bool) {
	i := s.prepared.search(position)
	if i == len(s.prepared.votes) || s.prepared.votes[i].position != position || s.prepared.votes[i].at == 0 {
		return TransferID{}, false
	}
	return s.prepared.nodes[s.prepared.votes[i].at].record.ID(), true
}

// PreparedOn returns the transfers that are prepared on an account, in vote order. For a company
// account, they are grouped by currency.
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

// RowCount returns the length of the history.
func (s *State) RowCount() uint64 { return s.history.Len() }

// Rows returns up to n rows, starting at position from.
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

// RawRows is like Rows, but returns the rows as Row.Encode writes them.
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

// Hash returns the state hash: the sum, modulo 2^64, of the hashes of all accounts and of the audit
// state.
func (s *State) Hash() uint64 { return s.accounts.Hash() + s.audit.hash() }

// Chain returns the CRC32C and the SHA-256 over every applied entry and its results.
func (s *State) Chain() (crc uint32, sum [32]byte) { return s.chain.crc, s.chain.sum }

// Hashes returns the retained hash points, oldest first. There is one for every 64th index.
func (s *State) Hashes() []HashPoint { return slices.Clone(s.chain.kept()) }

// Total returns the sum of the customers' posted balances in the currency of the founding accounts.
func (s *State) Total() *big.Int {
	if s.genesis == nil {
		return new(big.Int)
	}
	return s.Count().Tally().sums.of(s.genesis.Currency)[0].big()
}

// Negative returns the number of accounts whose Lowered flag does not match their balance, such as
// one that fell below its floor without a lowered credit line or an overdraw. It is 0 unless the
// ledger has a bug.
func (s *State) Negative() int {
	n := 0
	for _, a := range s.accounts.All {
		if a.BelowFloor() != a.Lowered {
			n++
		}
	}
	return n
}

// wideSum is a 192-bit sum of amounts, which the accounts of a shard cannot overflow.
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

// Screen reports for each id whether Lookup may find it. It rules out nearly all unused ids, at a
// fraction of the cost of Lookup.
func (s *State) Screen(ids []TransferID) (maybe []bool) { return s.screen(ids, nil) }

// screen is Screen, but reuses the memory of maybe.
func (s *State) screen(ids []TransferID, maybe []bool) []bool {
	maybe = slices.Grow(maybe[:0], len(ids))[:len(ids)]
	for from := 0; from < len(ids); from += warmAhead {
		to := min(from+warmAhead, len(ids))
		s.ids.Screen(ids[from:to], maybe[from:to])
	}
	if s.prepared.byID.Len() > 0 {
		for i, id := range ids {
			maybe[i] = maybe[i] || s.prepared.at(id) != 0
		}
	}
	if s.holds.byID.used > 0 {
		for i, id := range ids {
			maybe[i] = maybe[i] || s.holds.find(id) != 0
		}
	}
	return maybe
}
