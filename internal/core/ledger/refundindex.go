package ledger

import (
	"math/bits"
	"slices"
)

// A shard keeps no sums of refunds. It finds a payment's committed refunds with an index and adds
// up their rows, so writing a key twice is harmless and older payments need no migration. Prepared
// refunds are found through the prepared set.

// RefundKey records the position at which the rows of a committed refund begin, under the id of the
// refunded payment. A shard has a key for a refund if it is the keeper of one of the refunded legs
// (refundtally.go).
type RefundKey struct {
	Payment  TransferID
	Position uint64
}

// RefundIndex finds the committed refunds of a payment. It is called like History. Apply depends on
// it, so it must have the key of every row with Row.RefundKey, and a failure to read it is fatal.
type RefundIndex interface {
	// Get returns the positions in a payment's keys, in any order. The result may contain
	// duplicates, and positions beyond the end of the history. With a DiskHistory, any goroutine
	// may call it.
	Get(payment TransferID) []uint64
	// Put adds a key.
	Put(RefundKey)
}

// memoryRefunds is the index of a state that has no store.
type memoryRefunds map[TransferID][]uint64

func (m memoryRefunds) Get(payment TransferID) []uint64 { return slices.Clone(m[payment]) }
func (m memoryRefunds) Put(k RefundKey)                 { m[k.Payment] = append(m[k.Payment], k.Position) }

// refundTable finds the refunds of which this shard keeps a leg.
type refundTable struct {
	committed RefundIndex
	// prepared has the ids of each payment's prepared refunds, in vote order. It is rebuilt with
	// the prepared set.
	prepared map[TransferID][]TransferID
}

func newRefundTable() refundTable {
	return refundTable{committed: memoryRefunds{}, prepared: map[TransferID][]TransferID{}}
}

// UseRefundIndex replaces the index in memory. It must be called before the state applies an entry.
func (s *State) UseRefundIndex(x RefundIndex) { s.refunds.committed = x }

// RowRefundKey returns the key of the encoded row at a position. ok is false if the row has none.
func RowRefundKey(row []byte, position uint64) (key RefundKey, ok bool) {
	if row[99]&rowRefundKey == 0 {
		return key, false
	}
	return refundKey((*Record)(row), position), true
}

// refundKey returns the key of the link at a position. One row for each leg and each condition
// precedes it.
func refundKey(link *Record, position uint64) RefundKey {
	before := bits.OnesCount64(link.data()) + int(link[linkConditionsOffset])
	return RefundKey{Payment: link.ID(), Position: position - uint64(before)}
}

// keepsLeg reports whether this shard is the keeper of a leg that a refund names. For a refund, the
// payer shards of Route are exactly the keepers.
func (s *State) keepsLeg(refund Operation) bool {
	route, _ := s.Route(refund)
	return route.Pays(s.shard)
}

// indexRefund adds the key of a link row that is about to be written, if it needs one, and reports
// whether it does.
func (s *State) indexRefund(link *Row, refund Operation) bool {
	if link.State != Committed || !s.keepsLeg(refund) {
		return false
	}
	s.refunds.committed.Put(refundKey(&link.Record, link.Position))
	return true
}

// addPreparedRefund notes an operation that joins the prepared set, if it is a refund kept here.
func (s *State) addPreparedRefund(op Operation) {
	if payment, ok := op.RefundOf(); ok && s.keepsLeg(op) {
		s.refunds.prepared[payment] = append(s.refunds.prepared[payment], op.ID())
	}
}

// removePreparedRefund undoes addPreparedRefund.
func (s *State) removePreparedRefund(op Operation) {
	payment, ok := op.RefundOf()
	if !ok {
		return
	}
	rest := slices.DeleteFunc(s.refunds.prepared[payment], func(id TransferID) bool { return id == op.ID() })
	s.refunds.prepared[payment] = rest
	if len(rest) == 0 {
		delete(s.refunds.prepared, payment)
	}
}

// StoredRefund is a refund that is committed or prepared on a shard.
type StoredRefund struct {
	Operation Operation // without text
	Row       Row       // the first row of its commit, or of its vote while it is prepared
}

// RefundsOf returns the refunds of a payment of which this shard keeps a leg: the committed ones in
// the order of their rows, then the prepared ones in the order of their votes.
func (s *State) RefundsOf(payment TransferID) []StoredRefund {
	positions := s.refundPositions(payment)
	refunds := make([]StoredRefund, len(positions))
	var row Row
	for i, position := range positions {
		r := &refunds[i]
		s.history.Read(position, &r.Row)
		for r.Operation = append(r.Operation, r.Row.Record); r.Operation.link() == nil; {
			s.history.Read(position+uint64(len(r.Operation)), &row)
			r.Operation = append(r.Operation, row.Record)
		}
	}
	return refunds
}

// RefundCount returns the length of RefundsOf without reading rows.
func (s *State) RefundCount(payment TransferID) int { return len(s.refundPositions(payment)) }

// refundPositions returns where the rows of RefundsOf begin.
func (s *State) refundPositions(payment TransferID) []uint64 {
	positions := s.refunds.committed.Get(payment)
	slices.Sort(positions)
	// After a crash the index may be ahead of the history, and replaying the log repeats its keys.
	written, _ := slices.BinarySearch(positions, s.history.Len())
	positions = slices.Compact(positions[:written])
	for _, id := range s.refunds.prepared[payment] {
		position, _ := s.prepared.find(id)
		positions = append(positions, position)
	}
	return positions
}

// PreparedAbout returns the prepared operations that must be finished before this shard knows all
// refunds of a payment: the payment itself if it is prepared, and otherwise its prepared refunds.
func (s *State) PreparedAbout(payment TransferID) []TransferID {
	if s.prepared.at(payment) != 0 {
		return []TransferID{payment}
	}
	return slices.Clone(s.refunds.prepared[payment])
}
