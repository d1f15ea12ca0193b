package sim

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Messages travel in frames, which have a length and a checksum (package wire). No input may crash
// a server or corrupt its ledger. Random bytes test only the framing, because their checksum is
// wrong. The fault "garbage" therefore also scrambles real requests and corrects their checksums,
// so that they reach the message decoder and the server's validation.

// Offsets in a frame: a 4-byte length and a 4-byte checksum are followed by the checksummed bytes,
// which are the version, the type and, from frameHead on, the message.
const (
	frameSumAt  = 4
	frameBodyAt = 8
	frameHead   = 10
)

// sendGarbage imitates a port scanner or a broken client, and schedules its next call. Random bytes
// and oversized frames go straight to the decoder, which must reject them. Scrambled requests and
// floods of queries go to a server.
func (l *workload) sendGarbage() {
	if l.w.faultsStopped {
		return
	}
	l.w.after(l.rng.between(0, second), l.sendGarbage)
	l.w.countFault(faultGarbage)
	var junk []byte
	switch l.rng.IntN(4) {
	case 0: // random bytes
		junk = make([]byte, l.rng.between(1, 400))
		_, _ = l.rng.Read(junk)
		l.w.net.decodeFrame(junk, true)
	case 1: // a frame whose length exceeds the limit
		junk = binary.LittleEndian.AppendUint32(nil, uint32(l.rng.between(wire.MaxFrameBytes+1, 1<<32-1)))
		l.w.net.decodeFrame(append(junk, make([]byte, l.rng.between(4, 64))...), true)
	default:
		if l.rng.chance(0.1) {
			l.floodWithQueries()
			return
		}
		l.sendScrambledRequest()
	}
}

// floodWithQueries sends a server more queries than it answers at once. The queued queries must not
// block other work, whatever happens to the server next.
func (l *workload) floodWithQueries() {
	s := pick(l.rng, l.w.servers)
	if !s.up {
		return
	}
	h := l.w.header(l.rng.Uint64(), s.shard)
	l.w.hashEvent('c', uint64(s.id), h.Request, nil)
	rows := pick(l.rng, []bool{false, true}) // lists wait, but too many requests for rows are refused
	for range 100 {
		h.Request++
		strong := l.rng.chance(0.5)
		m := query.Statement.With(query.StatementArgs{Account: pick(l.rng, l.accounts), Limit: 50}).Message(h, strong)
		if rows {
			m = query.Rows.With(query.RowsArgs{Limit: 1000}).Message(h, strong)
		}
		s.receive(input{Conn: liarConn, Message: m})
	}
}

// sendScrambledRequest sends a request with a few random bytes changed and a valid checksum.
func (l *workload) sendScrambledRequest() {
	known := l.recent(1)
	if len(known) == 0 {
		return
	}
	k, s := known[0], pick(l.rng, l.w.servers)
	h := l.w.header(l.rng.Uint64(), s.shard)
	inquiry := wire.Inquiry{ID: k.ID, Digest: k.op.Digest(), Participants: k.participants}
	frame := encoded(pick(l.rng, []wire.Message{
		&wire.TransferRequest{Header: h, Records: k.op},
		&wire.PrepareRequest{Header: h, Records: k.op, Digests: []ledger.Digest{k.op.Digest()}},
		&wire.InquireRequest{Header: h, Poison: true, Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{inquiry}},
		&wire.BalanceRequest{Header: h, Strong: l.rng.chance(0.5), Accounts: l.accounts[:1+l.rng.IntN(len(l.accounts))]},
	}))
	for range 1 + l.rng.IntN(3) {
		frame[frameHead+l.rng.IntN(len(frame)-frameHead)] = byte(l.rng.Uint32())
	}
	if l.rng.chance(0.2) {
		frame[frameHead-1] = byte(l.rng.Uint32()) // another type of message
	}
	binary.LittleEndian.PutUint32(frame[frameSumAt:], crc32.Checksum(frame[frameBodyAt:], crc32.MakeTable(crc32.Castagnoli)))
	m, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
	if err != nil {
		return // a real server would close the connection
	}
	l.registerRecords(m)
	l.w.after(l.rng.between(0, second), func() {
		if s.up {
			l.w.hashEvent('g', uint64(s.id), 0, frame)
			s.receive(input{Conn: liarConn, Message: withBypassActor(l.w, m)})
		}
	})
}

// registerRecords registers the transfers of a scrambled request with the checkers, because they
// may still be valid and commit.
func (l *workload) registerRecords(m wire.Message) {
	var records []ledger.Record
	switch m := m.(type) {
	case *wire.TransferRequest:
		records = m.Records
	case *wire.PrepareRequest:
		records = m.Records
	}
	for len(records) > 0 {
		op, rest := ledger.First(records)
		l.content(op...).sentDirectly, records = true, rest
	}
}
