package transport

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// finish returns a FINISH of roughly the given size, with content that depends on seed.
func finish(bytes int, seed byte) *wire.FinishRequest {
	votes := make([]txn.Vote, bytes/txn.VoteSize)
	for i := range votes {
		votes[i].ID = ledger.TransferID{seed, byte(i), byte(i >> 8), byte(i >> 16)}
	}
	return &wire.FinishRequest{Request: uint64(seed), Blocks: []txn.Block{{Bank: txn.BankID{seed}, Shard: 1, Votes: votes}}}
}

// prepare returns a PREPARE of roughly size bytes, with content that depends on seed.
func prepare(size int, seed byte) *wire.PrepareRequest {
	m := &wire.PrepareRequest{Request: uint64(seed)}
	for i := range size / (ledger.RecordSize + len(ledger.Digest{})) {
		m.Records = append(m.Records, ledger.Transfer{ID: ledger.TransferID{seed, byte(i), byte(i >> 8)}, Amount: ledger.Units(uint64(seed))}.Record())
		m.Digests = append(m.Digests, ledger.Digest{seed, byte(i), byte(i >> 8)})
	}
	return m
}

// mixedRequests returns requests that are smaller and larger than keptBufferBytes. Once decoded,
// some point into their frame's buffer and some do not.
func mixedRequests(seed byte) (ms []wire.Message) {
	for _, size := range []int{200, 3 * keptBufferBytes} {
		ms = append(ms, prepare(size, seed), finish(size, seed),
			&wire.AdminRequest{Request: uint64(seed), Kind: "k", Body: bytes.Repeat([]byte{seed}, size)})
	}
	return ms
}

// mixedReplies is mixedRequests for replies.
func mixedReplies(seed byte) (ms []wire.Message) {
	for _, size := range []int{200, 3 * keptBufferBytes} {
		blocks := finish(size, seed).Blocks
		ms = append(ms, &wire.Reply{Request: uint64(seed), Blocks: blocks}, &wire.Reply{Request: uint64(seed), Body: bytes.Repeat([]byte{seed}, size)},
			&wire.Reply{Request: uint64(seed), Text: "both", Blocks: blocks, Body: bytes.Repeat([]byte{seed}, size)})
	}
	return ms
}

// wantSame compares the received messages with freshly generated copies of those that were sent.
func wantSame(t *testing.T, got []wire.Message, made func(seed byte) []wire.Message) {
	t.Helper()
	var want []wire.Message
	for seed := byte(1); len(want) < len(got); seed++ {
		want = append(want, made(seed)...)
	}
	for i := range got {
		require.Equal(t, want[i], got[i], "message %d", i)
	}
}

// TestMessagesOutliveTheirFrames sends distinct messages over one connection in both directions.
// Reusing buffers for later frames must not corrupt the messages that arrived earlier.
func TestMessagesOutliveTheirFrames(t *testing.T) {
	t.Run("one by one", func(t *testing.T) { messagesOutliveTheirFrames(t, 1) })
	// Frames follow each other within the reader's buffer, and share writes.
	t.Run("together", func(t *testing.T) { messagesOutliveTheirFrames(t, 100) })
}

// messagesOutliveTheirFrames sends atOnce messages at a time before it waits for them to arrive.
func messagesOutliveTheirFrames(t *testing.T, atOnce int) {
	s := start(t, 1, nil)
	c := dialClient(t, s)
	var requests, replies []wire.Message
	for seed := byte(1); seed <= 8; seed++ {
		var conn uint64
		for ms := range slices.Chunk(mixedRequests(seed), atOnce) {
			require.NoError(t, c.Send(ms...))
			for range ms {
				a := s.in.next(t)
				requests, conn = append(requests, a.m), a.conn
			}
		}
		for ms := range slices.Chunk(mixedReplies(seed), atOnce) {
			es := make([]Envelope, len(ms))
			for i, m := range ms {
				es[i] = Envelope{Conn: conn, Message: m}
			}
			s.Send(es...)
			for range es {
				m, err := c.Receive()
				require.NoError(t, err)
				replies = append(replies, m)
			}
		}
	}
	wantSame(t, requests, mixedRequests)
	wantSame(t, replies, mixedReplies)
}
