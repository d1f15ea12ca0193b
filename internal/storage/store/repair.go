package store

import (
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
)

const (
	// MaxCopyRows bounds the rows of a Copy: 1 MB.
	MaxCopyRows = 256 * blockRows
	// maxLagRows bounds how far the source of a Copy may be behind, because Repair reads those rows.
	maxLagRows = 4 << 20
)

// ErrNotRepaired says that Store.Repair could not use a copy. The store is unharmed, and another
// replica's copy or a later attempt may succeed.
var ErrNotRepaired = errors.New("cannot repair the history")

// Copy is whole blocks of one replica's history, with which another replica repairs its own.
type Copy struct {
	First uint64 // the position of the first row
	Rows  []byte // as ledger.Row.Encode writes them
	// Applied is a number of rows. The source has carried out every erasure that the first Applied
	// rows of its history record.
	Applied uint64
}

func (c Copy) end() uint64 { return c.First + uint64(len(c.Rows)/ledger.RowSize) }

// has reports whether the copy has the row at a position.
func (c Copy) has(position uint64) bool { return position >= c.First && position < c.end() }

// from returns the rows from a position on.
func (c Copy) from(position uint64) []byte { return c.Rows[(position-c.First)*ledger.RowSize:] }

// Rows returns the length of the history.
func (s *Store) Rows() uint64 { return s.history.rows }

// Copy returns the first run of intact blocks that overlap a range of rows. The result is empty if
// there is no such block. It may be called before State, and after an apply that failed. It returns
// only I/O errors that do not indicate damage.
func (s *Store) Copy(want RowRange) (Copy, error) { return s.history.copyOut(want) }

func (h *History) copyOut(want RowRange) (Copy, error) {
	first, end := want.blocks(h.rows / blockRows)
	c := Copy{First: first * blockRows, Applied: h.rows}
	if h.openErasure > 0 {
		c.Applied = h.openErasure
	}
	block := make([]byte, historyBlock)
	for n := first; n < min(end, first+MaxCopyRows/blockRows); n++ {
		err := h.loadUncached(n, block)
		switch {
		case err == nil:
			c.Rows = append(c.Rows, block[:trailerOffset]...)
		case !isHistoryDamage(err):
			return Copy{}, err
		case len(c.Rows) > 0:
			return c, nil
		default:
			c.First += blockRows
		}
	}
	return c, nil
}

// loadUncached reads block n from its file, or from memory if it is not written yet.
func (h *History) loadUncached(n uint64, block []byte) error {
	if n < h.firstUnwritten() {
		return h.load(n, block)
	}
	copy(block, h.block(n))
	return nil
}

// Repair durably replaces the damaged blocks (see Damage) that the copy contains, and returns their
// number. The copy must come from a replica of the same shard. If it still has text that this store
// has erased, Repair erases that text first. It may be called before State, and after an apply that
// failed.
//
// Errors: ErrNotRepaired, and I/O errors, after which the process must exit.
func (s *Store) Repair(c Copy) (blocks int, err error) {
	h := s.history
	if c.First%blockRows != 0 || len(c.Rows)%trailerOffset != 0 || c.end() < c.First {
		return 0, fmt.Errorf("%w: the copy does not consist of whole blocks", ErrNotRepaired)
	}
	if len(c.Rows) == 0 || !h.damage.overlaps(RowRange{c.First, c.end()}) {
		return 0, nil
	}
	if err := h.checkFit(c); err != nil {
		return 0, err
	}
	c.Rows = slices.Clone(c.Rows)
	if err := h.repeatErasures(c); err != nil {
		return 0, err
	}
	return h.replaceDamaged(c)
}

// checkFit returns an error unless the rows of a copy are valid, and fit in log order between the
// intact rows on either side. This is the last chance to reject them: once written, they have a
// valid checksum.
func (h *History) checkFit(c Copy) error {
	var row ledger.Row
	var index uint64
	block := make([]byte, historyBlock)
	for position := max(c.First, 1) - 1; position <= c.end() && position < h.rows; position++ {
		raw := block[position%blockRows*ledger.RowSize:]
		if c.has(position) {
			raw = c.from(position)
		} else if err := h.loadUncached(position/blockRows, block); isHistoryDamage(err) {
			continue
		} else if err != nil {
			return err
		}
		if row.Decode(raw[:ledger.RowSize]) != nil || row.Index < index {
			return fmt.Errorf("%w: the copy does not fit at row %d", ErrNotRepaired, position)
		}
		index = row.Index
	}
	return nil
}

// repeatErasures carries out on a copy the erasures that this history has and the source lacks.
func (h *History) repeatErasures(c Copy) error {
	if c.Applied < h.rows && h.rows-c.Applied > maxLagRows {
		return fmt.Errorf("%w: the source of the copy is %d rows behind", ErrNotRepaired, h.rows-c.Applied)
	}
	block := make([]byte, historyBlock)
	for position := c.Applied; position < h.rows; {
		n := position / blockRows
		if c.has(position) {
			copy(block, c.from(n*blockRows))
		} else if err := h.loadUncached(n, block); isHistoryDamage(err) {
			return fmt.Errorf("%w: the source of the copy lacks row %d, which is damaged and may be an erasure", ErrNotRepaired, position)
		} else if err != nil {
			return err
		}
		for ; position < min(h.rows, (n+1)*blockRows); position++ {
			for _, erased := range ledger.ErasedBy(block[position%blockRows*ledger.RowSize:][:ledger.RowSize]) {
				if c.has(erased) {
					ledger.EraseRow(c.from(erased))
				}
			}
		}
	}
	return nil
}
