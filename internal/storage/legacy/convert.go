package legacy

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Marker is the id of a tombstone that ends each cluster's converted history. A client that finds it
// knows that the bank was migrated, and may contain payment files sent under the ids of 0.1. It is
// stored in migrated banks and their backups, so it must never change.
var Marker = ledger.TransferID([]byte("\x00\x00\x00\x00\x00\x00from 0.1.0"))

// RowCount returns the length of a cluster's converted history.
func (b *Bank) RowCount(id shard.ID) uint64 { return b.best[id].state.rows }

// Rows passes the converted rows in [from, to) of a cluster's history to a callback, many at a
// time. The bytes are reused between calls. It is safe for concurrent use.
func (b *Bank) Rows(ctx context.Context, id shard.ID, from, to uint64, each func(raw []byte) error) error {
	buf := make([]byte, 0, 4096*ledger.RowSize)
	r := b.best[id]
	err := r.rows(ctx, from, to, func(row *ledger.Row) error {
		b.convert(row)
		buf = buf[:len(buf)+ledger.RowSize]
		row.Encode(buf[len(buf)-ledger.RowSize:])
		if len(buf) < cap(buf) {
			return nil
		}
		full := buf
		buf = buf[:0]
		return each(full)
	})
	if err != nil || len(buf) == 0 {
		return err
	}
	return each(buf)
}

// convert rewrites a row of 0.1 in the current format. Its position, time and links stay.
func (b *Bank) convert(row *ledger.Row) {
	if row.Kind != ledger.RowTombstone {
		row.Record = convertRecord(row)
		row.Digest = ledger.DigestOf(row.Record)
		return
	}
	// A tombstone has only the digest of the transfer that it refuses. If no cluster has the record,
	// the new digest cannot be computed. The tombstone then refuses every transfer with that id for
	// the same reason, so that a retry still gets its first answer.
	row.Digest = b.digests[row.Digest]
	row.Wildcard = row.Digest == ledger.Digest{}
}

func convertRecord(row *ledger.Row) ledger.Record {
	t := ledger.TransferOf(&row.Record)
	t.Currency = 0
	if row.Kind == ledger.RowGenesis {
		t.Debit = shard.World
	}
	return t.Record()
}

// survey collects what conversion needs to know about all clusters, and appends the markers.
func (b *Bank) survey(ctx context.Context) error {
	b.digests = map[ledger.Digest]ledger.Digest{}
	err := b.allRows(ctx, func(row *ledger.Row) {
		switch {
		case row.Kind == ledger.RowTombstone && !row.Wildcard:
			b.digests[row.Digest] = ledger.Digest{}
		case row.Kind == ledger.RowCommit:
			toggle(&b.commits, row.Record.ID())
		}
	})
	if err == nil && len(b.digests) > 0 {
		err = b.allRows(ctx, func(row *ledger.Row) {
			if _, wanted := b.digests[row.Digest]; wanted && row.Kind == ledger.RowPrepare {
				b.digests[row.Digest] = ledger.DigestOf(convertRecord(row))
			}
		})
	}
	for _, r := range b.best {
		s := r.state
		s.index, s.term, s.item = r.last.Index+1, r.last.Term, 0
		err = errors.Join(err, s.applyItem(&item{kind: ledger.CmdCancel, record: ledger.Transfer{ID: Marker}.Record()}))
	}
	return err
}

func (b *Bank) allRows(ctx context.Context, each func(*ledger.Row)) error {
	for _, r := range b.best {
		if err := r.rows(ctx, 0, r.state.rows, func(row *ledger.Row) error { each(row); return nil }); err != nil {
			return describe(r.path, r.scratch, err)
		}
	}
	return nil
}

// toggle adds one side of a committed transfer to a checksum. The other side removes it again.
func toggle(checksum *ledger.Digest, id ledger.TransferID) {
	sum := sha256.Sum256(id[:])
	subtle.XORBytes(checksum[:], checksum[:], sum[:])
}

// Complete reports whether every transfer between clusters is committed on both of them or on
// neither, given the outcomes of the prepared transfers. That can fail if the directories were
// copied while the bank was running, or at different times. A correct total is no proof, because
// the missing halves of two transfers may cancel out.
func (b *Bank) Complete(endings map[shard.ID][]ledger.Ending) bool {
	checksum := b.commits
	for _, list := range endings {
		for _, e := range list {
			if e.Commit {
				toggle(&checksum, e.ID)
			}
		}
	}
	return checksum == ledger.Digest{}
}
