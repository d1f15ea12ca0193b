package store

import (
	"github.com/cockroachdb/pebble/v2"

	"raftbank/internal/core/ledger"
)

// pebbleFormats has Pebble's on-disk format for each format level of the ledger. Pebble upgrades a
// database irreversibly, which would prevent a rollback. So these are named formats and never
// FormatNewest, a table is opened with the first, and the first checkpoint after `upgrade finish`
// raises it. A new format belongs to a new level; the entries of released levels never change.
var pebbleFormats = [ledger.Level + 1]pebble.FormatMajorVersion{
	ledger.LevelFirst: pebble.FormatValueSeparation,
	ledger.LevelMarks: pebble.FormatValueSeparation,
	ledger.LevelFacts: pebble.FormatValueSeparation,
	ledger.LevelNames: pebble.FormatValueSeparation,

	ledger.LevelCorrections: pebble.FormatValueSeparation,
	ledger.LevelControls:    pebble.FormatValueSeparation,
	ledger.LevelSafeguards:  pebble.FormatValueSeparation,
	ledger.LevelBlocks:      pebble.FormatValueSeparation,
	ledger.LevelConditions:  pebble.FormatValueSeparation,
}

// leveledTable is a Table whose files have a format that depends on the format level.
type leveledTable interface {
	// raiseFormat adopts the format of a level, unless the table has it or a newer one.
	raiseFormat(level uint32) error
}

func (t *pebbleTable) raiseFormat(level uint32) error {
	return t.call("raise the format of the id index", func() error {
		if t.db.FormatMajorVersion() >= pebbleFormats[level] {
			return nil
		}
		return t.db.RatchetFormatMajorVersion(pebbleFormats[level])
	})
}
