package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/store"
)

// A server stores its history rows in files, in blocks of store.BlockRows rows. When it finds a
// damaged block (rot), it replaces the block with a peer's copy. Rows never change, with one
// exception: an erasure removes a payment's text, that is, its reference and metadata. A lagging
// peer may still have that text, and a repair must not bring it back.
//
// rot.go damages the blocks. This file waits for the repairs, and compares the bytes on the
// simulated disks with the checker's copy of the history. See docs/internals/protocol/repair.md.

// repairUs is how long an idle bank may take to find and repair all damage to its history.
const repairUs = 30 * second

// erasures maps the position of each erased text row to the position of the first row that erased
// it.
func (t *shardTruth) erasures() map[uint64]uint64 {
	by := map[uint64]uint64{}
	raw := t.state.RawRows(0, int(t.state.RowCount()))
	for position := t.state.RowCount(); position > 0; position-- {
		for _, text := range ledger.ErasedBy(raw[(position-1)*ledger.RowSize:]) {
			by[text] = position - 1
		}
	}
	return by
}

// storedRowsAreRight checks that repairs neither corrupt the history nor undo an erasure. Every
// intact block on the server's disk must contain its shard's rows, without any text that was erased
// before the server's checkpoint.
func (k *checker) storedRowsAreRight(s *server) {
	t := k.truthFollowedBy(s)
	for _, b := range s.storedBlocks() {
		first := b.number * store.BlockRows
		rows := t.state.RawRows(first, store.BlockRows)
		for at := 0; at < min(len(rows), len(b.rows)); at += ledger.RowSize {
			got, want := [ledger.RowSize]byte(b.rows[at:]), [ledger.RowSize]byte(rows[at:])
			if got == want {
				continue
			}
			position := first + uint64(at/ledger.RowSize)
			// The only allowed difference is that one copy has its text and the other is erased.
			erasable := ledger.Erasable(want[:])
			hasText, hadText := ledger.EraseRow(got[:]), ledger.EraseRow(want[:])
			if !erasable || got != want || hasText == hadText {
				k.w.fail(CheckHistory, "%s stores a row %d in %s that differs from its shard's history", s.name(), position, b.name)
			} else if hasText && t.erasures()[position] < s.checkpointRows() {
				k.w.fail(CheckHistory, "%s still stores the erased text of row %d in %s", s.name(), position, b.name)
			}
		}
	}
}

// unrepaired describes the first damage in a server's history, or returns "" if there is none.
func (s *server) unrepaired() string {
	if s.lost || s.retired || !s.mayHaveRot() {
		return ""
	}
	for _, b := range s.storedBlocks() {
		if b.rows == nil {
			return fmt.Sprintf("%s has block %d damaged in %s; ", s.name(), b.number, b.name)
		}
		if !b.node.hasHeader() {
			return fmt.Sprintf("%s has a damaged header in %s; ", s.name(), b.name)
		}
	}
	if s.store != nil && s.store.Damage() != nil {
		return fmt.Sprintf("%s lists the intact rows %v as damaged; ", s.name(), s.store.Damage())
	}
	return ""
}

// mayHaveRot reports whether a fault may have damaged the server's history.
func (s *server) mayHaveRot() bool { return s.w.o.Rot || s.disk.historyDamaged }

// awaitRepairs checks that an idle bank repairs its history within repairUs. In a run with more
// damage than the bank tolerates, a repair may be impossible. Servers that stay damaged are
// switched off, because the final checks read all rows.
func (w *world) awaitRepairs() {
	unrepaired := func() string {
		var all strings.Builder
		for _, s := range w.servers {
			all.WriteString(s.unrepaired())
		}
		return all.String()
	}
	done := func() bool { return unrepaired() == "" && w.check.settled() }
	if unrepaired() != "" && !w.until(w.now+repairUs, done) && !w.plan.beyond {
		w.fail(CheckHistory, "repairs are incomplete %d s after the bank became idle: %s%s", repairUs/second, unrepaired(), w.check.unsettled())
	}
	for _, s := range w.servers {
		if s.lost || s.retired || !s.mayHaveRot() {
			continue
		}
		w.check.storedRowsAreRight(s)
		if s.unrepaired() != "" {
			s.lost = true
			s.die(false, "its history cannot be repaired")
		} else if s.machine != nil {
			w.check.keepsNoOldBlocks(s)
		}
	}
}

// keepsNoOldBlocks checks that a packed (compressed) history file has only zeros between and after
// its blocks. An erasure would miss the text in a leftover copy of a block. The check begins after
// the file's table of extents, which says where each block is.
func (k *checker) keepsNoOldBlocks(s *server) {
	for file := range slices.Chunk(s.storedBlocks(), int(k.w.plan.historyBytes/plainBlockBytes)) {
		last := file[len(file)-1]
		if last.extentAt == 0 { // the file is not packed
			continue
		}
		rest := bytes.Clone(last.node.data)
		for _, b := range file {
			clear(rest[b.from:b.to])
		}
		if left := bytes.Trim(rest[last.extentAt+extentBytes:], "\x00"); len(left) > 0 {
			k.w.fail(CheckHistory, "%s keeps %d bytes outside the blocks of %s, where only zeros are allowed", s.name(), len(left), last.name)
		}
	}
}

// needsBackup reports whether a server without peers has stalled on a damaged block. Only a backup
// could repair it, and the simulated servers have none.
func (s *server) needsBackup() bool {
	return s.mayHaveRot() && len(s.w.serversOf(s.shard)) == 1 && s.eventLoop.Repairs().Stalled && s.hasDamagedBlock()
}
