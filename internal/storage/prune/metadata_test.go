package prune

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// setMetadata replaces the metadata of an account that has the given version.
func (b *bank) setMetadata(a shard.Account, version uint32, text string) {
	s, _ := b.topology.ShardOf(a)
	b.change(s, ledger.Settings{Account: a, Version: version, SetsMetadata: true, Metadata: text}.Change())
}

// metadataIn returns the newest metadata in a backup of a cluster that has one account with any.
func metadataIn(t *testing.T, s backup.Store, p *backup.Point, cluster int) string {
	var op ledger.Operation
	all := backup.Range{Shard: cluster, To: p.Shard(cluster).Rows}
	require.NoError(t, must(backup.ListRows(t.Context(), s)).Read(t.Context(), p, all, func(raw []byte) error {
		for ; len(raw) > 0; raw = raw[ledger.RowSize:] {
			if ledger.KindOfRow(raw) != ledger.RowSet {
				continue
			}
			if !ledger.Erasable(raw) {
				op = nil
			}
			op = append(op, ledger.Record(raw[:ledger.RecordSize]))
		}
		return nil
	}))
	return op.Text()
}

func TestPruneKeepsUnchangedMetadataInOlderBackups(t *testing.T) {
	// The unchanged pair fills several rows, and moves within them.
	unchanged := `"b":"Beaver <&> ` + strings.Repeat("é", 60) + `"`
	b := newBank(t)
	a := b.open(`{"a":"Aardvark",`+unchanged+`,"c":"Cheetah"}`, 3)
	first := b.backUp()
	b.split()
	b.setMetadata(a, 1, `{"a":"Dolphin",`+unchanged+`}`)
	second := b.backUp()
	b.setMetadata(a, 2, `{"a":"Elephant",`+unchanged+`}`)
	b.change(1, ledger.EraseMetadata(a, 2))
	b.backUp()

	// Only the replaced and removed pairs are gone, also from before the split.
	must(run(b.store, Options{}))
	wantWords(t, b.store, "Beaver Elephant owner")
	require.Equal(t, "{"+unchanged+"}", metadataIn(t, b.store, first, 1))
	require.Equal(t, "{"+unchanged+"}", metadataIn(t, b.store, second, 3))
	wantValid(t, b.store)
	b.wantProven(b.store)

	// A second prune has nothing to do.
	require.Zero(t, must(run(b.store, Options{})).FilesWritten)

	// An erasure reaches the pairs that were kept.
	b.setMetadata(a, 3, "")
	b.backUp()
	must(run(b.store, Options{}))
	wantWords(t, b.store, "owner")
}

func TestPruneKeepsNoOldMetadataThatNoBackupUses(t *testing.T) {
	b := newBank(t)
	a := b.open(`{"a":"Aardvark","b":"Beaver"}`, 2)
	first := b.backUp()
	b.setMetadata(a, 1, `{"b":"Beaver"}`)
	b.backUp()

	// The old copy goes with the last backup that has it as the account's metadata.
	must(run(b.store, Options{}))
	require.Equal(t, `{"b":"Beaver"}`, metadataIn(t, b.store, first, 2))
	must(run(b.store, Options{Rule: Rule{Last: 1}}))
	require.Empty(t, metadataIn(t, b.store, first, 2))
	require.Equal(t, `{"b":"Beaver"}`, metadataIn(t, b.store, b.last(), 2))
}
