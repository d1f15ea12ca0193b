package store

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"raftbank/internal/storage/datadir"
)

// pebbleDamage keeps a server running although its table is damaged, because the server might not
// be able to start again. Only a read that needs the damaged block fails. Compactions are stopped,
// or Pebble would retry them forever.
type pebbleDamage struct {
	// tolerated is set by Store.TolerateIndexDamage. Until then damage is fatal, because a writer
	// may be waiting for a compaction.
	tolerated atomic.Bool
	found     atomic.Pointer[string] // describes the first damage that Pebble has met
	// intact is cancelled once found is set. That ends the wait for a compaction that will never
	// run.
	intact context.Context
	cancel context.CancelFunc
}

// tolerate reports whether an error of Pebble is damage that the table lives with, and records it.
func (d *pebbleDamage) tolerate(err error) bool {
	if !d.tolerated.Load() || !errors.Is(err, datadir.ErrDamaged) {
		return false
	}
	d.found.CompareAndSwap(nil, new(datadir.DamageText(err)))
	d.cancel()
	return true
}

// haltingScheduler grants no compaction after damage.
type haltingScheduler struct {
	pebble.CompactionScheduler
	damage *pebbleDamage
}

// Register implements pebble.CompactionScheduler.
func (s haltingScheduler) Register(goroutines int, db pebble.DBForCompaction) {
	s.CompactionScheduler.Register(goroutines, haltingDB{db, s.damage})
}

type haltingDB struct {
	pebble.DBForCompaction
	damage *pebbleDamage
}

// GetAllowedWithoutPermission implements pebble.DBForCompaction.
func (db haltingDB) GetAllowedWithoutPermission() int {
	if db.damage.found.Load() != nil {
		return 0
	}
	return db.DBForCompaction.GetAllowedWithoutPermission()
}

// TolerateIndexDamage makes damage to the table show in IndexDamage instead of Health from now on.
func (s *Store) TolerateIndexDamage() {
	if t, ok := s.table.(*pebbleTable); ok {
		t.failure.damage.tolerated.Store(true)
	}
}

// IndexDamage describes damage that a read or a compaction of the table has met, or returns "".
func (s *Store) IndexDamage() string {
	if t, ok := s.table.(*pebbleTable); ok {
		if text := t.failure.damage.found.Load(); text != nil {
			return *text
		}
	}
	return ""
}
