package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
)

// A Writer writes consecutive rows of a cluster to a store, and starts a new file every fileRows
// rows.
type Writer struct {
	store       Store
	bank        string
	shard       int
	first, next uint64 // row numbers: the first of the current file, and the next to be written
	file        Draft
	buffer      *bufio.Writer
	zstd        *zstd.Encoder
	// Bytes counts the compressed bytes written to the store.
	Bytes int64
}

// NewWriter returns a writer that starts at row number first.
func NewWriter(store Store, bank string, shard int, first uint64) *Writer {
	return &Writer{store: store, bank: bank, shard: shard, first: first, next: first}
}

// Write appends rows. len(raw) must be a multiple of the row size.
func (w *Writer) Write(ctx context.Context, raw []byte) error {
	for len(raw) > 0 {
		if w.file == nil {
			if err := w.begin(ctx); err != nil {
				return err
			}
		}
		n := min(uint64(len(raw)/rowSize), fileRows-(w.next-w.first))
		if _, err := w.zstd.Write(raw[:n*rowSize]); err != nil {
			return err
		}
		raw, w.next = raw[n*rowSize:], w.next+n
		if w.next-w.first == fileRows {
			if err := w.Close(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *Writer) begin(ctx context.Context) error {
	head, err := header(w.bank, w.shard, w.first)
	if err != nil {
		return err
	}
	if w.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)); err != nil {
		return err
	}
	if w.file, err = w.store.Create(ctx); err != nil {
		return err
	}
	w.buffer = bufio.NewWriterSize(counter{w.file, &w.Bytes}, 1<<20)
	w.zstd.Reset(w.buffer)
	_, err = w.zstd.Write(head)
	return err
}

// Close commits the file, with all rows that were written. It may be called again.
func (w *Writer) Close(ctx context.Context) error {
	if w.file == nil {
		return nil
	}
	f, name := w.file, fmt.Sprintf(rowsPattern, w.shard, w.first, w.next)
	w.file, w.first = nil, w.next
	if err := errors.Join(w.zstd.Close(), w.buffer.Flush()); err != nil {
		return errors.Join(err, f.Discard())
	}
	return f.Commit(ctx, name)
}

// counter adds up the bytes that pass through it.
type counter struct {
	to    io.Writer
	bytes *int64
}

func (c counter) Write(b []byte) (int, error) {
	n, err := c.to.Write(b)
	*c.bytes += int64(n)
	return n, err
}
