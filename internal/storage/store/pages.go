package store

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

const pagePrefix = 'a'

// compressLevel is the format level from which pages of accounts are stored compressed. They are
// committed together with a head of that level, which older releases refuse before they read a page.
const compressLevel = ledger.LevelSafeguards

// compressedMark begins a compressed page. No plain page begins with it, because a plain page
// begins with an amount, and this one would be above ledger.MaxAmount. A table has pages of both
// forms, since a page is only written when it has changed.
var compressedMark = bytes.Repeat([]byte{0xff}, 16)

func pageKey(b []byte, number uint32) []byte {
	return binary.BigEndian.AppendUint32(append(b, pagePrefix), number)
}

// pageCompressor compresses the pages of a checkpoint, most of whose bytes are zeros. Only the
// running Job uses it.
type pageCompressor struct{ buffer []byte }

// compress replaces the data of each page by its compressed form, which is valid until the next call.
func (c *pageCompressor) compress(pages []ledger.Page) {
	b := c.buffer[:0]
	for i, p := range pages {
		start := len(b)
		b = append(b, compressedMark...)
		b = slices.Grow(b, s2.MaxEncodedLen(len(p.Data)))
		//lint:ignore SA1019 S2 is part of the stored format
		block := s2.Encode(b[len(b):cap(b)], p.Data)
		b = b[:len(b)+len(block)]
		pages[i].Data = slices.Clip(b[start:])
	}
	c.buffer = b
}

// page reads a page of accounts, and returns its plain form.
func (s *Store) page(from View, number uint32) ([]byte, error) {
	data, ok, err := from.Get(pageKey(nil, number), nil)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, datadir.Damaged(s.path, "is missing page %d of the accounts", number)
	}
	block, compressed := bytes.CutPrefix(data, compressedMark)
	if !compressed {
		return data, nil
	}
	invariant.Sometimes("storage: read a compressed page of accounts")
	data, err = s2.Decode(nil, block)
	if err != nil {
		return nil, datadir.Damaged(s.path, "contains page %d of the accounts, which cannot be decompressed", number)
	}
	return data, nil
}
