package spool

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
)

// blockBytes is how much a spool keeps in memory before it writes a block to its file.
const blockBytes = 256 << 10

// Spool is a sequence of records. The zero value is empty and ready to use. It is not safe for
// concurrent use.
type Spool struct {
	// Random says that the records do not compress, which saves the compressor's time and memory.
	Random bool

	tail    []byte // records that are not in the file yet
	file    *os.File
	ends    []int64 // the offset after each block in the file
	deflate *flate.Writer
}

// Add appends a copy of a record. Error: the temporary file cannot be written.
func (s *Spool) Add(record []byte) error {
	s.tail = append(binary.AppendUvarint(s.tail, uint64(len(record))), record...)
	if len(s.tail) < blockBytes {
		return nil
	}
	if err := s.writeBlock(); err != nil {
		return fmt.Errorf("cannot write a temporary file (set TMPDIR to a directory with free space): %w", err)
	}
	return nil
}

func (s *Spool) writeBlock() (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "raftbank-spool-"); err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // fails on Windows, where Close removes it
	}
	block := s.tail
	if !s.Random {
		if s.deflate == nil {
			s.deflate, _ = flate.NewWriter(nil, flate.BestSpeed) // the level is valid
		}
		var packed bytes.Buffer
		s.deflate.Reset(&packed)
		_, _ = s.deflate.Write(block) // a bytes.Buffer does not fail
		_ = s.deflate.Close()
		block = packed.Bytes()
	}
	_, err = s.file.Write(block)
	end := int64(len(block))
	if n := len(s.ends); n > 0 {
		end += s.ends[n-1]
	}
	s.ends, s.tail = append(s.ends, end), s.tail[:0]
	return err
}

// All yields the records in order. A record is valid until the next one is yielded. An error ends
// the sequence.
func (s *Spool) All() iter.Seq2[*Fields, error] {
	return func(yield func(*Fields, error) bool) {
		var fields Fields
		var buffer bytes.Buffer
		for i := range len(s.ends) + 1 {
			block, err := s.readBlock(i, &buffer)
			if err != nil {
				yield(nil, err)
				return
			}
			for rest := (Fields{block}); len(rest.b) > 0; {
				fields.b = rest.Bytes()
				if !yield(&fields, nil) {
					return
				}
			}
		}
	}
}

// Backward is All in reverse order.
func (s *Spool) Backward() iter.Seq2[*Fields, error] {
	return func(yield func(*Fields, error) bool) {
		var buffer bytes.Buffer
		for i := len(s.ends); i >= 0; i-- {
			block, err := s.readBlock(i, &buffer)
			if err != nil {
				yield(nil, err)
				return
			}
			var records []Fields
			for rest := (Fields{block}); len(rest.b) > 0; {
				records = append(records, Fields{rest.Bytes()})
			}
			for j := range slices.Backward(records) {
				if !yield(&records[j], nil) {
					return
				}
			}
		}
	}
}

// readBlock returns the i-th block, which it may read into buffer. The tail follows the file's blocks.
func (s *Spool) readBlock(i int, buffer *bytes.Buffer) ([]byte, error) {
	if i == len(s.ends) {
		return s.tail, nil
	}
	start := int64(0)
	if i > 0 {
		start = s.ends[i-1]
	}
	var in io.Reader = io.NewSectionReader(s.file, start, s.ends[i]-start)
	if !s.Random {
		in = flate.NewReader(in)
	}
	buffer.Reset()
	if _, err := buffer.ReadFrom(in); err != nil {
		return nil, fmt.Errorf("cannot read a temporary file: %w", err)
	}
	return buffer.Bytes(), nil
}

// Close empties the spool and removes its file.
func (s *Spool) Close() {
	if s.file != nil {
		_ = errors.Join(s.file.Close(), os.Remove(s.file.Name())) // nothing in it is needed any more
	}
	*s = Spool{Random: s.Random}
}

// Record builds a record from fields. Fields reads them in the same order.
type Record []byte

// Uint appends numbers.
func (r Record) Uint(numbers ...uint64) Record {
	for _, n := range numbers {
		r = binary.AppendUvarint(r, n)
	}
	return r
}

// Text appends strings.
func (r Record) Text(texts ...string) Record {
	for _, text := range texts {
		r = append(r.Uint(uint64(len(text))), text...)
	}
	return r
}

// Bool appends flags.
func (r Record) Bool(flags ...bool) Record {
	for _, flag := range flags {
		r = append(r, 0)
		if flag {
			r[len(r)-1] = 1
		}
	}
	return r
}

// Fields is the unread part of a record. Reading fields that were not written is a bug.
type Fields struct{ b []byte }

// Uint reads a number.
func (f *Fields) Uint() uint64 {
	n, size := binary.Uvarint(f.b)
	f.b = f.b[size:]
	return n
}

// Bool reads a flag.
func (f *Fields) Bool() bool { return f.Uint() != 0 }

// Bytes reads a string without copying it.
func (f *Fields) Bytes() []byte {
	n := f.Uint()
	b := f.b[:n]
	f.b = f.b[n:]
	return b
}

// Text reads a string.
func (f *Fields) Text() string { return string(f.Bytes()) }
