package proof

import (
	"context"
	"encoding/hex"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
)

// history is one cluster's rows, compared with the checkpoints that must be prefixes of them.
type history struct {
	*backup.Shard
	expected []*checkpoint // the checkpoints that must match, sorted by size
	matched  map[*checkpoint]bool
	failed   []*checkpoint // the expected checkpoints that do not match the rows
	proven   uint64        // as Cluster.ProvenRows

	restores   []Restore
	currencies map[string]bool // of the accounts that the rows open
}

// read hashes the rows, and compares the root at the size of each checkpoint.
func (h *history) read(ctx context.Context, rows *backup.Rows, p *backup.Point, progress func(rows uint64)) error {
	var tree Tree
	waiting := h.expected
	h.matched, h.currencies = map[*checkpoint]bool{}, map[string]bool{}
	return rows.Read(ctx, p, backup.Range{Shard: h.Shard.Shard, To: h.Rows}, func(raw []byte) error {
		for row := range slices.Chunk(raw, ledger.RowSize) {
			h.observe(row)
			tree.Append(row)
			for ; len(waiting) > 0 && waiting[0].size == tree.size; waiting = waiting[1:] {
				h.matched[waiting[0]] = waiting[0].root == tree.root()
			}
		}
		progress(uint64(len(raw) / ledger.RowSize))
		return ctx.Err()
	})
}

// evaluate sets h.failed and h.proven from the results of read. It first drops the checkpoints for
// which the callback returns false.
func (h *history) evaluate(counts func(*checkpoint) bool) {
	h.expected = slices.DeleteFunc(h.expected, func(c *checkpoint) bool { return !counts(c) })
	h.failed = slices.DeleteFunc(slices.Clone(h.expected), func(c *checkpoint) bool { return h.matched[c] })
	for _, c := range h.expected {
		h.confirm(c.size)
	}
}

// confirm records that the first rows of the history are proven, unless a checkpoint of that size
// or smaller has failed.
func (h *history) confirm(rows uint64) {
	if len(h.failed) == 0 || rows < h.failed[0].size {
		h.proven = max(h.proven, rows)
	}
}

// observe notes the currency or the ancestor that a row introduces. A replay checks these rows.
func (h *history) observe(raw []byte) {
	kind := ledger.KindOfRow(raw)
	if kind != ledger.RowOpen && kind != ledger.RowAncestor {
		return
	}
	t := ledger.TransferOf((*ledger.Record)(raw))
	if kind == ledger.RowOpen {
		if t.Kind != ledger.KindText {
			h.currencies[t.Currency.String()] = true
		}
		return
	}
	if t.Code == 0 || h.restores == nil {
		h.restores = append(h.restores, Restore{Bank: hex.EncodeToString(t.ID[:])})
	}
	last := &h.restores[len(h.restores)-1]
	last.Rows = append(last.Rows, t.UserData)
}
