package ledger

import "raftbank/internal/core/accounts"

// This file carries out what decide has decided. Nothing here can fail.

// refuse records that an operation is aborted. digest is nil for an operation of one shard.
func (s *State) refuse(op Operation, digest *Digest, no refusal) Result {
	row := s.newRow(RowIntra, Aborted, s.audit.epoch)
	row.Reason = no.reason
	row.Account = no.account
	row.Available = no.available
	if digest != nil {
		row.makeVote(op, digest)
	}
	s.write(row, op, nil)
	return row.result()
}

// makeVote turns a row into a vote. The digest of several records is not stored.
func (r *Row) makeVote(op Operation, digest *Digest) {
	r.Kind = RowPrepare
	if len(op) == 1 {
		r.Digest = *digest
	}
}

// post commits an operation whose accounts are all on this shard.
func (s *State) post(op Operation, postings []posting, epoch uint32) Result {
	s.addBankShares(postings)
	row := s.newRow(RowIntra, Committed, epoch)
	if op.PlacesHold() {
		row.Kind, row.Available = RowHold, postings[0].requested
	}
	s.write(row, op, postings)
	for i := range postings {
		p := &postings[i]
		a := s.accounts.Edit(p.slot)
		a.Post(p.debit, p.amount)
		if !p.held.IsZero() {
			a.Held = a.Held.MustAdd(p.held)
			s.holds.place(&op[0], row.Position, p.slot)
		}
		if !p.captured.IsZero() {
			s.holds.capturedBy(&p.effect).take(p.captured)
			a.Capture(p.captured)
		}
		s.checkFloor(p)
	}
	return row.result()
}

// checkFloor must follow each change that a vote makes to an account. It asserts that only an
// overdraw takes the balance below the floor, the lowest balance that the credit line allows.
func (s *State) checkFloor(p *posting) {
	if p.overdraw {
		a := s.accounts.Edit(p.slot)
		a.Lowered = a.BelowFloor()
	}
	s.accounts.CheckFloor(p.slot)
}

// postPlain is a shortcut for the most common operation: one transfer between two customers of this
// shard that decide accepts. It does exactly what post would do. For everything else it returns
// false, and never refuses by itself.
func (s *State) postPlain(op Operation) (Result, bool) {
	r, table := &op[0], &s.accounts
	if len(op) > 1 || r.kind() != KindTransfer || r.Debit().OfBank() || r.Credit().OfBank() {
		return Result{}, false
	}
	from, to := table.Find(r.Debit(), 0), table.Find(r.Credit(), 0)
	if from == accounts.NoSlot || to == accounts.NoSlot {
		return Result{}, false
	}
	payer := table.At(from)
	payee := table.At(to)
	amount := r.amount()
	if payer.State|payee.State != AccountOpen || payee.Lowered || payee.Capped ||
		payer.Currency != r.currency() || payee.Currency != r.currency() ||
		!payer.HasRoom(true, amount) || !payee.HasRoom(false, amount) ||
		amount.Cmp(payer.Spendable()) > 0 {
		return Result{}, false
	}
	row := s.newRow(RowIntra, Committed, s.audit.epoch)
	row.Record, row.PrevOf = *r, [2]uint64{payer.LastRow, payee.LastRow}
	row.Position = s.history.Len()
	s.history.Append(row)
	s.ids.Put(r.ID(), row.Position)
	payer, payee = table.Edit(from), table.Edit(to)
	payer.DebitsPosted, payer.LastRow = payer.DebitsPosted.WideAdd(amount), row.Position+1
	payee.CreditsPosted, payee.LastRow = payee.CreditsPosted.WideAdd(amount), row.Position+1
	return row.result(), true
}

// prepare votes YES: the postings become pending, and the operation joins the prepared set. n has
// the digest and the peer, and row comes from newVote.
func (s *State) prepare(op Operation, postings []posting, n *node, row *Row) Result {
	s.addBankShares(postings)
	row.makeVote(op, &n.digest)
	s.write(row, op, postings)
	for i := range postings {
		p := &postings[i]
		s.accounts.Edit(p.slot).Prepare(p.debit, p.amount)
		if !p.captured.IsZero() {
			s.holds.capturedBy(&p.effect).reserve(p.captured)
		}
		s.checkFloor(p)
	}
	n.record = op[0]
	n.epoch = row.Epoch
	n.position = row.Position
	n.timeNs = row.TimeNs
	n.timed = row.Timed
	s.addPrepared(op, postings, n)
	return row.result()
}

// addPrepared adds an operation to the prepared set.
func (s *State) addPrepared(op Operation, postings []posting, n *node) {
	n.later = s.prepared.keepParts(op.WithoutText()[1:])
	if len(op) > 1 {
		s.addPreparedRefund(op)
	}
	s.prepared.add(n, postings, &s.accounts)
}

// addBankShares adds the shares of the company accounts that an accepted operation is the first to
// use. A refused operation must not add any, because it can name any currency.
func (s *State) addBankShares(postings []posting) {
	for i := range postings {
		if p := &postings[i]; p.slot == accounts.NoSlot {
			p.slot = s.accounts.Add(Account{Currency: p.currency, Bank: true}, accounts.Identity{Number: p.account})
		}
	}
}

// preparedOp is an operation in the prepared set, with what is needed to finish it.
type preparedOp struct {
	at            ref
	vote          int       // index into preparedSet.votes, or -1 if it is not known
	op            Operation // its text may be missing
	postings      []posting
	commitNs      int64 // its commit time, if it commits and has one
	textElsewhere bool  // as in Row, if it commits
}

// preparedAt returns an operation in the prepared set. vote is as in preparedOp. The result is valid
// until the next call of this method or of postings.
func (s *State) preparedAt(at ref, vote int) preparedOp {
	n := &s.prepared.nodes[at]
	op := s.prepared.appendParts(s.scratch.parts[:0], n)
	s.scratch.postings = s.prepared.appendPostings(s.scratch.postings[:0], n, op)
	return preparedOp{at: at, vote: vote, op: op, postings: s.scratch.postings}
}

// conclude gives a prepared operation its outcome, and writes the rows that say so.
func (s *State) conclude(v *preparedOp, state TransferState, reason Reason, epoch uint32) Result {
	n := &s.prepared.nodes[v.at]
	row := s.newRow(RowAbort, state, epoch)
	row.Reason, row.Prev = reason, n.position+1
	if state == Committed {
		row.Kind, row.TextElsewhere = RowCommit, v.textElsewhere
		s.setCommitTime(row, v.commitNs)
	}
	if !n.record.Linked() {
		row.Digest = n.digest
	}
	s.finished = append(s.finished, Concluded{ID: n.record.ID(), State: state, Reason: reason})
	s.unprepare(v, state == Committed)
	s.write(row, v.op.WithoutText(), v.postings)
	return row.result()
}

// unprepare undoes prepare, and posts what was pending if commit is set.
func (s *State) unprepare(v *preparedOp, commit bool) {
	s.prepared.remove(v.at, v.vote, &s.accounts)
	if len(v.op) > 1 {
		s.removePreparedRefund(v.op)
	}
	for i := range v.postings {
		p := &v.postings[i]
		a := s.accounts.Edit(p.slot)
		a.Finish(p.debit, p.amount, commit)
		if !p.captured.IsZero() {
			h := s.holds.capturedBy(&p.effect)
			h.unreserve(p.captured)
			if commit {
				h.take(p.captured)
				a.Capture(p.captured)
			}
		}
		s.accounts.CheckFloor(p.slot)
	}
}
