package store

import (
	"cmp"
	"encoding/binary"
	"sync"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// scanRowsPerTick is how much history a tick searches for changes of settings: 1 MiB.
const scanRowsPerTick = 8192

// settingsPrefix begins the keys of the settings index.
//
// It sorts before the ids, like every key of a checkpoint. Otherwise each checkpoint's file would span
// all ids, and Pebble would rewrite them when it compacts that file.
const settingsPrefix = 'b'

// settingsScannedKey has the number of rows whose changes of settings are all in the table.
var settingsScannedKey = []byte{settingsPrefix}

// settingsIndex is the ledger.SettingsIndex of a store. New entries reach the table with the next
// checkpoint; after a crash, replaying the log adds them again.
//
// Rows that this store did not apply itself, because an earlier release wrote them or because they
// came with another replica's checkpoint, are scanned once in the background.
type settingsIndex struct {
	table Table
	path  string
	state *ledger.State
	// The rows from next up to end have yet to be scanned.
	next, end uint64

	mu sync.Mutex // guards the fields below, because jobs call Get
	// unsaved has the entries that were added since the last checkpoint began. saving has those
	// that the running checkpoint is writing to the table.
	unsaved, saving map[ledger.SettingsKey]uint64
	err             error // the first failure to read the table
}

// open attaches the index to a state that was just restored.
func (x *settingsIndex) open(table Table, path string, state *ledger.State) error {
	*x = settingsIndex{table: table, path: path, state: state, unsaved: map[ledger.SettingsKey]uint64{}}
	state.UseSettingsIndex(x)
	if state.SettingsChanged() {
		x.next, _ = x.number(settingsScannedKey)
		x.end = state.RowCount()
	}
	return x.err
}

func settingsKey(k ledger.SettingsKey) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte{settingsPrefix}, uint64(k.Account)), k.Version)
}

// number reads a value of the table. A failure stops the server by way of Store.Health.
func (x *settingsIndex) number(key []byte) (uint64, bool) {
	value, ok, err := x.table.Get(key, nil)
	if err == nil && ok && len(value) != 8 {
		err = datadir.Damaged(x.path, "contains an invalid entry in the index of account settings")
	}
	x.fail(err)
	if err != nil || !ok {
		return 0, false
	}
	return binary.LittleEndian.Uint64(value), true
}

// fail records the first error that is not nil.
func (x *settingsIndex) fail(err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.err = cmp.Or(x.err, err)
}

func (x *settingsIndex) failure() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.err
}

// Get implements ledger.SettingsIndex. An entry leaves the memory only once the table has it, so
// looking in this order cannot miss it.
func (x *settingsIndex) Get(k ledger.SettingsKey) (uint64, bool) {
	if position, ok := x.inMemory(k); ok {
		return position, true
	}
	return x.number(settingsKey(k))
}

func (x *settingsIndex) inMemory(k ledger.SettingsKey) (uint64, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if position, ok := x.unsaved[k]; ok {
		return position, true
	}
	position, ok := x.saving[k]
	return position, ok
}

// Put implements ledger.SettingsIndex.
func (x *settingsIndex) Put(k ledger.SettingsKey, position uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.unsaved[k] = position
}

// save returns the new entries for a checkpoint that has a number of rows.
func (x *settingsIndex) save(rows uint64) pendingKeys {
	x.mu.Lock()
	defer x.mu.Unlock()
	saving := x.unsaved
	x.saving, x.unsaved = saving, map[ledger.SettingsKey]uint64{}
	if x.next < x.end {
		rows = x.next
	}
	return func(b *Batch) {
		for k, position := range saving { // order does not matter: the job sorts the keys
			b.Set(settingsKey(k), binary.LittleEndian.AppendUint64(nil, position))
		}
		b.Set(settingsScannedKey, binary.LittleEndian.AppendUint64(nil, rows))
	}
}

// saved notes that the table has the keys that save returned.
func (x *settingsIndex) saved() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.saving = nil
}

// Complete implements ledger.SettingsIndex.
func (x *settingsIndex) Complete() {
	for x.next < x.end {
		x.scan()
	}
}

// tick is scan, but waits for the repair of damaged rows.
func (x *settingsIndex) tick(damage *damageSet) {
	if x.next >= x.end || damage.overlaps(RowRange{x.next, x.next + scanRowsPerTick}) {
		return
	}
	if err := tryReading(x.scan); !isHistoryDamage(err) {
		x.fail(err)
	}
}

// scan indexes a part of the history that the index lacks, if there is one.
func (x *settingsIndex) scan() {
	if x.next < x.end {
		n := min(x.end-x.next, scanRowsPerTick)
		x.state.IndexSettings(x.next, int(n))
		x.next += n
	}
}
