package search

import (
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// chunkRows is how many rows are read at once. It exceeds the longest operation.
const chunkRows = 2048

// indexer turns rows into the content of a segment. It holds only reusable memory.
type indexer struct {
	raw     []byte
	op      ledger.Operation
	text    []byte
	notes   noteReader
	hashes  []uint64
	parties []shard.Account
}

// addChunk adds the next operations of the history to a segment. It stops at the end of the span.
func (x *indexer) addChunk(s *segment, a *ledger.Archive) {
	start := s.end.rows
	x.raw = a.Raw(x.raw[:0], start, int(min(chunkRows, a.Len()-start)))
	n, spanEnd := len(x.raw)/ledger.RowSize, s.first-s.first%spanRows+spanRows
	done := 0
	// Erasures and actors require reading older rows, and such a read panics if the rows are
	// damaged. Record the progress even then, so that the operations already added are not counted
	// again after the repair.
	defer func() {
		if done > 0 {
			s.flush()
			s.end = progress{rows: start + uint64(done), last: fingerprint(x.raw[(done-1)*ledger.RowSize:])}
		}
	}()
	for done < n && start+uint64(done) < spanEnd {
		var head ledger.RowHead
		x.op = ledger.SkimOperation(x.op[:0], x.raw[done*ledger.RowSize:], &head)
		if done+len(x.op) == n && start+uint64(n) < a.Len() {
			break // the operation may continue in the next chunk
		}
		x.addOperation(s, a, start+uint64(done), &head)
		done += len(x.op)
	}
}

func (x *indexer) addOperation(s *segment, a *ledger.Archive, row uint64, head *ledger.RowHead) {
	actor := a.ActorAt(row, head.ActorLink)
	if head.Kind.BeginsOperation() {
		x.postLinks(s, row)
	}
	if head.Kind == ledger.RowErase {
		s.noteErasure(a, x.op[0])
		return
	}
	if isDecline(head.Kind, head.State, x.op) {
		x.postDecline(s, row)
		s.postActor(actor, row)
		return
	}
	listed := isListed(head.Kind, head.State)
	committed := head.State == ledger.Committed && (head.Kind == ledger.RowIntra || head.Kind == ledger.RowCommit)
	if !listed && !committed {
		return
	}
	// An operation that needed no vote has all its parts on this shard, unless a restore has
	// written it. keeps says that this shard was the operation's text shard, and so indexes it.
	local := head.Kind == ledger.RowHold || head.Kind == ledger.RowIntra && head.Reason != ledger.ReasonRestored
	keeps := local || a.WroteAsTextShard(row, x.op)
	if committed {
		s.totals.addPayment(x.op, head.DateNs, shardIf(keeps, a.ShardAt(row)), a)
	}
	switch {
	case keeps && listed:
		x.post(s, row, head.Kind == ledger.RowHold)
		s.postActor(actor, row)
	case keeps:
		s.noteCommit(lateCommit{commit: row, vote: head.Prev - 1})
	}
}

// shardIf returns id if keeps is true, and otherwise 0.
func shardIf(keeps bool, id shard.ID) shard.ID {
	if keeps {
		return id
	}
	return 0
}

// isListed reports whether a search can return an operation whose first row has this kind and
// state.
func isListed(kind ledger.RowKind, state ledger.TransferState) bool {
	return kind == ledger.RowIntra && state == ledger.Committed || kind == ledger.RowPrepare && state == ledger.Prepared || kind == ledger.RowHold
}

// post adds the postings of the current operation.
func (x *indexer) post(s *segment, row uint64, hold bool) {
	switch {
	case hold:
		s.queue(newTerm(holdList, 0), row)
	case row >= s.markedEnd:
		s.queue(newTerm(paymentList, 0), row)
		s.markedEnd = row + markRows
	}
	r := &x.op[0]
	if len(x.op) == 1 {
		s.queue(accountTerm(r.Debit()), row)
		s.queue(accountTerm(r.Credit()), row)
		return
	}
	x.parties = x.parties[:0]
	parts := x.op.Parts()
	for i := range parts {
		for _, a := range [2]shard.Account{parts[i].Debit(), parts[i].Credit()} {
			if !slices.Contains(x.parties, a) {
				x.parties = append(x.parties, a)
				s.queue(accountTerm(a), row)
			}
		}
	}
	x.postWords(s, row)
}

// postWords adds the postings of the current operation's text.
func (x *indexer) postWords(s *segment, row uint64) {
	// A word that the text repeats is posted again, which costs less than looking for repetitions.
	x.text = x.op.AppendText(x.text[:0])
	x.hashes = x.notes.read(x.text).appendHashes(x.hashes[:0])
	for _, hash := range x.hashes {
		s.queue(wordTerm(hash), row)
	}
}

// noteErasure records which operation an erasure applies to, so that a sweep removes its words.
func (s *segment) noteErasure(a *ledger.Archive, erasure ledger.Record) {
	var r ledger.Row
	for a.Read(ledger.TransferOf(&erasure).UserData, &r); r.Continuation; {
		a.Read(r.Position-1, &r)
	}
	if !isListed(r.Kind, r.State) && !isDecline(r.Kind, r.State, ledger.Operation{r.Record}) {
		return
	}
	if len(s.erased) == 0 {
		s.erasedAt = time.Now()
	}
	s.erased = append(s.erased, r.Position)
}
