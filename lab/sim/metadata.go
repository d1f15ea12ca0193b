package sim

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// An account's metadata is a JSON text that the application attaches to it. It may contain personal
// data, so a shard erases the old text from its history when the metadata is replaced. After a
// split, both shards have the earlier history, so the client must also erase the copy on the shard
// that does not own the account (docs/internals/formats/accounts.md and splits.md).
//
// This file draws changes of metadata, models them, and checks that no replaced text is left.

// drawMetadata returns the metadata for a change of an account, and whether the change sets
// metadata at all. Leaders below the format level ledger.LevelFacts refuse a change that does.
func (l *workload) drawMetadata() (text string, sets bool) {
	rng := l.clerks.rng
	if sets = rng.chance(0.4); !sets || rng.chance(0.25) {
		return "", sets
	}
	return fmt.Sprintf(`{"n":"%s"}`, strings.Repeat("x", rng.IntN(150))), true
}

// eraseCopies asks all shards to erase the copies of an account's metadata that splits have left
// behind. Like package client, it does so after the metadata has been changed.
func (l *workload) eraseCopies(c *clientProc, s *submission) {
	if s.change.Kind() != ledger.ChangeSetWithMetadata || s.version == shard.FirstVersion {
		return
	}
	l.soon(c, millisecond, func() {
		for _, cluster := range c.view().Clusters {
			// The account's number is at byte 1 of the change. MaxUint32 allows the shard to erase
			// the text of any version of the account.
			l.change(c, cluster.Shard, ledger.EraseMetadata(shard.Account(binary.LittleEndian.Uint64(s.change[1:])), math.MaxUint32))
		}
	})
}

// openedBy returns the name and the metadata in a change that opens an account. The kind, the
// currency and the credit line take 21 bytes. They are followed either by the name alone, or by the
// name's length in one byte, the name and the metadata.
func openedBy(c ledger.Change) (name, metadata string) {
	if c.Kind() == ledger.ChangeOpen {
		return string(c[21:]), ""
	}
	end := 22 + int(c[21])
	return string(c[22:end]), string(c[end:])
}

// configure records the next version of an account's settings. A nil metadata leaves the metadata
// unchanged.
func (s *refShard) configure(a *refAccount, metadata *string) {
	s.nameActor()
	rows := 1
	if metadata != nil {
		if a.metadata != "" {
			s.rows++ // the row that erases the old metadata
		}
		a.metadata, rows = *metadata, len(ledger.Operation{ledger.Record{}}.WithText(*metadata))
	}
	a.version++
	a.changes = append(a.changes, refSettings{s.rows, amountOf(a.creditLine), a.state, a.limit})
	s.rows += uint64(rows)
}

// metadataIsRight checks that a server has each account's current metadata, and that all replaced
// metadata has been erased from its history.
func (k *checker) metadataIsRight(t *shardTruth, s *server) {
	state, want := s.machine.State(), 0
	for _, named := range state.List("", "", ledger.MaxAccountsScanned) {
		a := t.ref.accounts[keyOf(named.Number, 0)]
		if got := state.MetadataOf(&named); a != nil && got != a.metadata {
			k.w.fail(CheckModel, "%s has the metadata %q for %s, but the model has %q", s.name(), got, named.Name, a.metadata)
			return
		} else if got != "" {
			want++
		}
	}
	for _, kept := range t.ref.metadataCopies { // order does not matter
		if kept {
			want++
		}
	}
	// The history must contain exactly the texts counted above: the current metadata, and the
	// copies from splits that no client has erased yet.
	stored := 0
	for _, row := range state.Rows(0, int(state.RowCount())) {
		if row.Kind == ledger.RowSet && !row.Continuation && state.TextOf(&row) != "" {
			stored++
		}
	}
	if stored != want {
		k.w.fail(CheckDurable, "%s has %d metadata texts in its history, want %d: one for each account with metadata, and each unerased copy from a split", s.name(), stored, want)
	}
}
