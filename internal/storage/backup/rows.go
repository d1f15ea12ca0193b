package backup

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"
)

// rowSize is ledger.RowSize: the bytes of a row.
const rowSize = 128

// fileRows is how many rows a file has at most: 512 MiB before it is compressed.
const fileRows = 4 << 20

const (
	rowsMagic   = "RBANKROW"
	rowsVersion = 1
	headerSize  = len(rowsMagic) + 4 + 16 + 4 + 8
	rowsPattern = "C%d-%012d-%012d.rows"
)

// header is what the rows of a bank's shard begin with.
func header(bank string, shard int, first uint64) ([]byte, error) {
	id, err := hex.DecodeString(bank)
	if err != nil || len(id) != 16 {
		return nil, fmt.Errorf("invalid bank id %q", bank)
	}
	b := binary.LittleEndian.AppendUint32([]byte(rowsMagic), rowsVersion)
	b = binary.LittleEndian.AppendUint32(append(b, id...), uint32(shard))
	return binary.LittleEndian.AppendUint64(b, first), nil
}

// span is a file of rows: from first up to but without end.
type span struct {
	name       string
	first, end uint64
}

// spans returns a cluster's files.
func spans(dir string, shard int) (all []span, err error) {
	names, err := files(dir, ".rows")
	for _, name := range names {
		s, of := span{name: filepath.Join(dir, name)}, 0
		if n, _ := fmt.Sscanf(name, rowsPattern, &of, &s.first, &s.end); n == 3 && of == shard {
			all = append(all, s)
		}
	}
	return all, err
}

// at returns the file that has a row, and reaches furthest; false: none has it.
func at(all []span, row uint64) (best span, ok bool) {
	for _, s := range all {
		if s.first <= row && row < s.end && s.end > best.end {
			best, ok = s, true
		}
	}
	return best, ok
}

// Have returns the first row of a cluster that the directory lacks. Inherited rows count as present.
func Have(dir string, cluster *Shard) (rows uint64, err error) {
	all, err := spans(dir, cluster.Shard)
	rows = cluster.Inherited
	for s, ok := at(all, rows); ok; s, ok = at(all, rows) {
		rows = s.end
	}
	return rows, err
}

// Read gives the rows of a cluster from one on up to but without another, some at a time. What each gets is its own until it returns.
// Errors: a row is missing, or a file is damaged, of another bank or of a newer format; the one that each returns.
func Read(dir, bank string, shard int, from, to uint64, each func(raw []byte) error) error {
	all, err := spans(dir, shard)
	for err == nil && from < to {
		s, ok := at(all, from)
		if !ok {
			return fmt.Errorf("%s lacks row %d of C%d: a file C%d-*.rows is missing. Restore the file from a copy, or take a new backup", dir, from, shard, shard)
		}
		err = s.read(bank, shard, from, min(to, s.end), each)
		from = min(to, s.end)
	}
	return err
}

// readRows is how many rows are read at a time.
const readRows = 8192

func (s *span) read(bank string, shard int, from, to uint64, each func(raw []byte) error) error {
	f, err := os.Open(s.name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	damaged := func(err error) error {
		return fmt.Errorf("%s is damaged: %w. Replace it with an intact copy, or move it out of the directory and take a new backup", s.name, err)
	}
	z, err := zstd.NewReader(bufio.NewReaderSize(f, 1<<20), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return damaged(err)
	}
	defer z.Close()
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(z, head); err != nil {
		return damaged(err)
	}
	want, err := header(bank, shard, s.first)
	if err != nil {
		return err
	}
	if version := binary.LittleEndian.Uint32(head[len(rowsMagic):]); string(head[:len(rowsMagic)]) == rowsMagic && version > rowsVersion {
		return fmt.Errorf("%s has format %d, but this raftbank reads formats up to %d: use the newer raftbank that wrote it", s.name, version, rowsVersion)
	}
	if string(head) != string(want) {
		return fmt.Errorf("%s belongs to another bank or was renamed. Move it out of the directory", s.name)
	}
	buf := make([]byte, readRows*rowSize)
	for row := s.first; row < s.end; {
		n := min(readRows, s.end-row)
		raw := buf[:n*rowSize]
		if _, err := io.ReadFull(z, raw); err != nil {
			return damaged(err)
		}
		skip, take := min(n, from-min(from, row)), min(n, to-min(to, row))
		if row += n; skip < take {
			if err := each(raw[skip*rowSize : take*rowSize]); err != nil {
				return err
			}
		}
	}
	if n, err := z.Read(buf[:1]); n != 0 || !errors.Is(err, io.EOF) { // the checksum comes last
		return damaged(errors.Join(errors.New("it contains more rows than its name indicates"), err))
	}
	return nil
}

// Writer adds rows of a cluster behind those that a directory has.
type Writer struct {
	dir, bank   string
	shard       int
	first, next uint64 // of the file that is being written, and of what comes next
	file        *os.File
	buffer      *bufio.Writer
	zstd        *zstd.Encoder
	// Bytes is what has been written to the disk.
	Bytes int64
}

// NewWriter returns a writer whose first row has that number.
func NewWriter(dir, bank string, shard int, first uint64) *Writer {
	return &Writer{dir: dir, bank: bank, shard: shard, first: first, next: first}
}

// Write takes whole rows.
func (w *Writer) Write(raw []byte) error {
	for len(raw) > 0 {
		if w.file == nil {
			if err := w.begin(); err != nil {
				return err
			}
		}
		n := min(uint64(len(raw)/rowSize), fileRows-(w.next-w.first))
		if _, err := w.zstd.Write(raw[:n*rowSize]); err != nil {
			return err
		}
		raw, w.next = raw[n*rowSize:], w.next+n
		if w.next-w.first == fileRows {
			if err := w.Close(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *Writer) begin() (err error) {
	head, err := header(w.bank, w.shard, w.first)
	if err != nil {
		return err
	}
	if w.file, err = os.CreateTemp(w.dir, fmt.Sprintf("C%d-*%s", w.shard, tempSuffix)); err != nil {
		return err
	}
	w.buffer = bufio.NewWriterSize(w.file, 1<<20)
	if w.zstd, err = zstd.NewWriter(w.buffer, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)); err != nil {
		return err
	}
	_, err = w.zstd.Write(head)
	return err
}

// Close gives the file its name, with all rows that were written. It may be called again.
func (w *Writer) Close() error {
	if w.file == nil {
		return nil
	}
	f := w.file
	w.file = nil
	err := errors.Join(w.zstd.Close(), w.buffer.Flush())
	if info, statErr := f.Stat(); statErr == nil {
		w.Bytes += info.Size()
	}
	name := filepath.Join(w.dir, fmt.Sprintf(rowsPattern, w.shard, w.first, w.next))
	w.first = w.next
	return finish(f, name, err)
}
