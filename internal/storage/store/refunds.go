package store

import (
	"encoding/binary"
	"slices"
	"sync"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// refundPrefix begins the keys of the refund index. It sorts before the ids; see settingsPrefix.
const refundPrefix = 'f'

// refundKeySize is the length of a key: the prefix, the payment's id and a position.
const refundKeySize = 1 + 16 + 8

// refundIndex is the ledger.RefundIndex of a store. New keys reach the table together with the
// next checkpoint, so the table has the keys of all rows of its checkpoint, and replaying the log
// adds the later ones. An Intake writes the keys of the rows that it receives.
//
// An error of the table panics with a *datadir.ReadError, because apply cannot continue without it.
type refundIndex struct {
	table Table
	path  string

	mu sync.Mutex // guards unsaved and saving, because jobs call Get
	// unsaved has the keys that were added since the last checkpoint began. saving has those that
	// the running checkpoint is writing to the table.
	unsaved, saving map[ledger.TransferID][]uint64
	// The keys of all rows from unsavedFrom on are in unsaved. Those from memoryFrom on are in one of
	// the two maps. Only the Store's goroutine uses these fields.
	unsavedFrom, memoryFrom uint64
}

// open attaches the index to a state that was just restored.
func (x *refundIndex) open(table Table, path string, state *ledger.State) {
	*x = refundIndex{table: table, path: path, unsaved: map[ledger.TransferID][]uint64{}}
	x.unsavedFrom = state.RowCount()
	x.memoryFrom = x.unsavedFrom
	state.UseRefundIndex(x)
}

func refundKey(k ledger.RefundKey) []byte {
	key := append(make([]byte, 0, refundKeySize), refundPrefix)
	return binary.BigEndian.AppendUint64(append(key, k.Payment[:]...), k.Position)
}

func (x *refundIndex) inMemory(payment ledger.TransferID) []uint64 {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Concat(x.saving[payment], x.unsaved[payment])
}

// Recent implements ledger.DiskRefundIndex.
func (x *refundIndex) Recent(payment ledger.TransferID) (positions []uint64, from uint64) {
	return x.inMemory(payment), x.memoryFrom
}

// Get implements ledger.RefundIndex.
func (x *refundIndex) Get(payment ledger.TransferID) []uint64 {
	positions := x.inMemory(payment)
	from, to := refundKey(ledger.RefundKey{Payment: payment}), refundKey(ledger.RefundKey{Payment: payment, Position: 1<<64 - 1})
	panicIfFailed(x.table.Scan(from, to, func(key, _ []byte) error {
		if len(key) != refundKeySize {
			return datadir.Damaged(x.path, "contains an invalid entry in the index of refunds")
		}
		positions = append(positions, binary.BigEndian.Uint64(key[refundKeySize-8:]))
		return nil
	}))
	return positions
}

// Put implements ledger.RefundIndex.
func (x *refundIndex) Put(k ledger.RefundKey) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.unsaved[k.Payment] = append(x.unsaved[k.Payment], k.Position)
}

// save returns the new keys for a checkpoint. They may include keys of rows after it. rows is the
// present length of the history.
func (x *refundIndex) save(rows uint64) pendingKeys {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.unsavedFrom = rows
	saving := x.unsaved
	x.saving, x.unsaved = saving, map[ledger.TransferID][]uint64{}
	return func(b *Batch) {
		for payment, positions := range saving { // order does not matter: the job sorts the keys
			for _, position := range positions {
				b.Set(refundKey(ledger.RefundKey{Payment: payment, Position: position}), nil)
			}
		}
	}
}

// saved notes that the table has the keys that save returned.
func (x *refundIndex) saved() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.saving = nil
	x.memoryFrom = x.unsavedFrom
}
