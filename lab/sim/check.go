package sim

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/big"
	"slices"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/storage/store"
)

// This file is the core of the checker. When the first replica applies a log entry, the checker
// applies it to its own copy of the shard, and checks the results and the new history rows. Every
// other replica must then apply the same entry and reach the same state. Two hashes of the product
// show whether it has: the state hash covers all accounts, and the hash chain covers all applied
// entries and their results.
//
// Most checks look at rows. RowGenesis comes from GENESIS, the entry that initializes a shard.
// RowIntra decides a single-shard transfer. RowPrepare is a vote on a cross-shard transfer, and
// RowCommit or RowAbort finishes the transfer after a yes vote. RowTombstone stops a shard that has
// not voted from ever voting yes. An operation that does not fit in one row has continuation rows.
// Money is pending while its transfer is prepared, and posted once the shard has committed it. See
// docs/internals/protocol/data-model.md.

// checker verifies the bank's promises during a run. It records what every shard has committed and
// what every client has received, and compares both with models. checks.go lists the promises.
//
// Checks start from three places: observe, when a server has applied entries; hooks such as
// noteOutcome and readEnds, when a reply is sent or received; and atEnd, when the run is over.
type checker struct {
	w        *world
	shards   []*shardTruth // sorted by id
	expected *big.Int      // the sum of the founding accounts' opening balances
	reads    []*readFact
	audits   []*auditFact
	refusals refusals
	refunds  refundFacts
	payments payments
	cards    *cardChecker
	final    *finalRefusals
	actors   actorChecker
	expiries expiries
	// belowFloor marks the accounts that may be below their floor, because of a forced payment, an
	// overdraw or a change of their credit line.
	belowFloor map[shard.Account]bool
}

// shardTruth is the checker's own copy of a shard, which no fault can reach. It keeps the committed
// log and three views of it. state is the product's ledger, with which replicas are compared. ref
// is the reference model, which predicts the result of each command. model has the sums of the
// founding accounts at every log index, computed from the history rows.
type shardTruth struct {
	times   shardTimes
	id      shard.ID
	state   *ledger.State
	entries []*raftpb.Entry
	chains  [][32]byte // the hash chain, by log index
	rows    uint64     // number of history rows checked so far
	model   map[shard.Account]*modelAccount
	leaders map[uint64]shard.ServerID // by term
	ref     *refShard
	ended   map[ledger.TransferID]ledger.TransferState // the state in each id's newest row
	voted   map[ledger.TransferID]uint64               // the log index of each id's first row
	// appliedAt is, by log index, the time at which any replica first applied the entry.
	appliedAt []int64
	pauses    []pause       // when the shard withheld replies for audits, oldest first
	changes   []tableChange // changes[i] created version i+2 of the placement table
	founders  []uint64      // Raft ids of the initial voters
}

// modelAccount has the posted (in, out) and pending (incoming, reserved) sums of a founding
// account.
type modelAccount struct {
	in, out, reserved, incoming *big.Int
	// points has the sums after each log entry that touched the account, oldest first.
	points []point
}

// point is a snapshot of an account's sums after the log entry at index.
type point struct {
	index              uint64
	in, out            ledger.Amount
	incoming, reserved ledger.Amount
}

func newChecker(w *world) *checker {
	k := &checker{w: w, expected: w.topology.Total(), refunds: newRefundFacts(), payments: payments{}, refusals: refusals{
		series: map[shard.Account][]spendable{}, effect: map[*content][]int64{}, reserved: map[shard.Account][]*content{},
	}}
	k.cards = newCardChecker(w)
	k.final = newFinalRefusals(w)
	k.expiries.knownUs = map[ledger.TransferID]int64{}
	k.belowFloor = map[shard.Account]bool{}
	for _, c := range w.topology.Clusters {
		t := &shardTruth{
			id: c.Shard, state: ledger.New(c.Shard), chains: [][32]byte{{}},
			model: map[shard.Account]*modelAccount{}, leaders: map[uint64]shard.ServerID{},
			ref: newRefShard(c.Shard), ended: map[ledger.TransferID]ledger.TransferState{},
			voted: map[ledger.TransferID]uint64{}, appliedAt: []int64{0}, times: newShardTimes(),
		}
		for a := c.Range.First; a <= c.Range.Last; a++ {
			t.model[a] = &modelAccount{in: new(big.Int), out: new(big.Int), reserved: new(big.Int), incoming: new(big.Int)}
		}
		k.shards = append(k.shards, t)
	}
	return k
}

// truth returns the checker's copy of a shard, or nil if no split has created the shard yet.
func (k *checker) truth(id shard.ID) *shardTruth {
	for _, t := range k.shards {
		if t.id == id {
			return t
		}
	}
	return nil
}

// truthFollowedBy returns the shard whose log s replicates. A server of a future shard follows the
// parent until the split.
func (k *checker) truthFollowedBy(s *server) *shardTruth {
	if t := k.truth(s.shard); t != nil {
		return t
	}
	return k.truth(s.config.Cluster(s.shard).Parent)
}

// version returns the version of the placement table that the shard has logged.
func (t *shardTruth) version() shard.Version { return t.ref.smap.Version() }

// observe checks the entries that s has applied since the last call, and the state that results. It
// runs before the server sends its output, so the checker learns of an entry before any client can.
func (k *checker) observe(s *server) {
	if k.w.loss.struck {
		return // after a majority's data is lost, the recorded log is no longer a valid reference
	}
	k.oneLeaderPerTerm(s)
	applied, _ := s.machine.State().Applied()
	if applied == s.checkedIndex {
		return
	}
	defer k.noteSplitReached(s, s.checkedIndex)
	for s.checkedIndex < applied {
		entries, err := s.log.Entries(s.checkedIndex+1, applied+1, math.MaxUint64)
		if err != nil || len(entries) == 0 {
			k.w.fail(CheckLog, "%s has applied index %d, but its log returns %d entries after index %d: %v",
				s.name(), applied, len(entries), s.checkedIndex, err)
			return
		}
		for _, e := range entries {
			k.noteApplied(k.truthFollowedBy(s), s, e)
			if k.w.stopped {
				return
			}
			s.checkedIndex = e.GetIndex()
		}
	}
	if s.leads {
		k.expiries.noteLeaderHolds(k.truthFollowedBy(s), s)
	}
	k.equalStates(k.truthFollowedBy(s), s, applied)
}

// restoredStateIsRight checks that a checkpoint gives a server the same state and history as
// replaying the log would.
func (k *checker) restoredStateIsRight(s *server) {
	if k.w.loss.struck {
		return
	}
	t := k.truthFollowedBy(s)
	if s.checkedIndex >= uint64(len(t.chains)) {
		k.w.fail(CheckChain, "%s restored a checkpoint at index %d of %s, but no replica has applied that index", s.name(), s.checkedIndex, t.id)
		return
	}
	k.equalStates(t, s, s.checkedIndex)
	got, from := s.machine.State(), uint64(0)
	if s.mayHaveRot() { // bypass the store for full blocks: the server must find any damage itself
		k.storedRowsAreRight(s)
		from = got.RowCount() / store.BlockRows * store.BlockRows
	}
	n := int(got.RowCount() - from)
	if !slices.EqualFunc(got.Rows(from, n), t.state.Rows(from, n), sameRow) {
		k.w.fail(CheckReplay, "%s restored a checkpoint at index %d of %s whose history differs from a replay of the log", s.name(), s.checkedIndex, t.id)
	}
}

// sameRow reports whether two rows are equal apart from their text, which may have been erased in
// only one of the rows.
func sameRow(a, b ledger.Row) bool {
	if kind := ledger.KindText; a.Continuation && ledger.TransferOf(&a.Record).Kind == kind && ledger.TransferOf(&b.Record).Kind == kind {
		ledger.EraseRow(a.Record[:])
		ledger.EraseRow(b.Record[:])
	}
	return a == b
}

// oneLeaderPerTerm checks Raft's election safety: a shard has at most one leader in each term.
func (k *checker) oneLeaderPerTerm(s *server) {
	leads := s.machine.Group.IsLeader()
	if !leads {
		s.leads = false
		return
	}
	t, term := k.truth(s.shard), s.machine.Group.Term()
	if s.machine.State().Shard() != s.shard {
		k.w.fail(CheckLeader, "%s leads in term %d, but has not applied the split that makes %s", s.name(), term, s.shard)
	}
	if t == nil {
		return // s applied SPLIT in this turn; the next call will find the new shard
	}
	if other, ok := t.leaders[term]; ok && other != s.id {
		k.w.fail(CheckLeader, "servers %s and %s both lead %s in term %d", other, s.id, t.id, term)
	}
	if _, ok := t.leaders[term]; !ok {
		t.leaders[term] = s.id
		k.w.count("bank", "elections", 1)
		if split, _, ok := k.w.table.Origin(t.id); ok && len(t.leaders) == 1 {
			k.w.nemesis.aim(split, s)
		}
	}
	s.leads = true
	s.ledInTrouble = s.ledInTrouble || s.trouble != ""
}

// noteApplied handles an entry that s has applied. It checks that committed entries never change:
// the first replica to apply an index defines its entry, and all others must apply the same one.
func (k *checker) noteApplied(t *shardTruth, s *server, e *raftpb.Entry) {
	if i := e.GetIndex(); i <= uint64(len(t.entries)) {
		first := t.entries[i-1]
		if first.GetTerm() != e.GetTerm() || first.GetType() != e.GetType() || !bytes.Equal(first.GetData(), e.GetData()) {
			k.w.fail(CheckLog, "%s applied entry %d of %s with term %d, but a different entry, with term %d, was committed at that index",
				s.name(), i, t.id, e.GetTerm(), first.GetTerm())
		}
		return
	}
	if t.founders == nil {
		t.founders, _ = s.dir.Members()
	}
	k.apply(t, e)
}

// equalStates checks that replicas at the same log index have the same state. It always compares
// the hash chain. It compares the state hash and the times only if s has applied the newest entry,
// because the checker keeps no older states.
func (k *checker) equalStates(t *shardTruth, s *server, applied uint64) {
	if _, sum := s.machine.State().Chain(); sum != t.chains[applied] {
		k.w.fail(CheckChain, "%s at index %d of %s has a different hash chain than the replica that applied it first", s.name(), applied, t.id)
	}
	if a, _ := t.state.Applied(); a == applied && s.machine.State().Hash() != t.state.Hash() {
		k.w.fail(CheckHash, "%s at index %d of %s has a different state hash than a replay of the log", s.name(), applied, t.id)
	}
	state := s.machine.State()
	if a, _ := t.state.Applied(); a == applied && (state.BookNs() != t.state.BookNs() || state.FinalBeforeNs() != t.state.FinalBeforeNs()) {
		k.w.fail(CheckTime, "%s at index %d of %s has a different book time or final time than a replay of the log", s.name(), applied, t.id)
	}
}

// apply adds a newly committed entry to the checker's copy of the shard, and checks its results and
// the history rows that it writes.
func (k *checker) apply(t *shardTruth, e *raftpb.Entry) {
	// A shard that a split has created must discard the entries that its parent's leader appended
	// after SPLIT.
	if o, ok := t.state.Origin(); ok && e.GetTerm() == o.Entry.Term {
		k.w.fail(CheckLog, "%s commits entry %d, which the leader of %s wrote after SPLIT", t.id, e.GetIndex(), o.Parent)
	}
	t.entries = append(t.entries, e)
	t.appliedAt = append(t.appliedAt, k.w.now)
	k.w.count("bank", "log entries", 1)
	k.w.hashEvent('e', uint64(t.id), e.GetIndex(), e.GetData())
	var child *shardTruth
	if e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0 {
		t.skip(e)
		if e.GetType() == raftpb.EntryConfChange {
			k.newVoterIsCaughtUp(e)
			if t.ref.handover != nil {
				k.w.nemesis.aim(t.ref.handover.Split, nil)
			}
		}
		k.chainCoversEntry(t, e, nil, nil)
	} else {
		entry, err := ledger.DecodeEntry(e.GetData())
		if err != nil {
			k.w.fail(CheckLog, "cannot decode the committed entry %d of %s: %v", e.GetIndex(), t.id, err)
			return
		}
		k.timeIsNotAheadOfMajority(t, entry)
		k.expiries.timeIsFresh(k.w, t, entry)
		k.entryFitsFormatLevel(t, entry)
		results := t.state.Apply(e.GetIndex(), e.GetTerm(), entry)
		k.w.hashResults(t.id, e.GetIndex(), results)
		t.notePause(e.GetIndex(), k.w.now)
		if slices.ContainsFunc(entry.Commands, func(c ledger.Command) bool { return c.Kind == ledger.CmdBarrier }) {
			k.w.nemesis.strandAtBarrier(t.id)
		}
		k.traceEntry(t, e, entry, results)
		before := t.ref.refPlacement
		k.resultsMatchModel(t, e.GetIndex(), entry, results)
		k.chainCoversEntry(t, e, e.GetData(), results)
		child = k.followSteps(t, entry, before)
	}
	k.followRows(t)
	if child != nil {
		k.followRows(child)
	}
}

// rowsWithoutOutcome lists the kinds of rows that do not change the state of any id.
var rowsWithoutOutcome = []ledger.RowKind{
	ledger.RowHoldLowered, ledger.RowResize, ledger.RowChart, ledger.RowOpen, ledger.RowSet, ledger.RowErase, ledger.RowExtend,
	ledger.RowSplit, ledger.RowHandover, ledger.RowMoved, ledger.RowName, ledger.RowActor, ledger.RowRevoke,
}

// followRows records the chain after the newest entry, checks each history row that the entry
// added, and then checks the resulting balances.
func (k *checker) followRows(t *shardTruth) {
	_, sum := t.state.Chain()
	t.chains = append(t.chains, sum)
	rows := t.state.Rows(t.rows, int(t.state.RowCount()-t.rows))
	t.rows += uint64(len(rows))
	for i := range rows {
		if rows[i].Kind == ledger.RowSplit {
			t.changes = append(t.changes, tableChange{rows[i].Index, rows[i].Position, rows[i].TimeNs})
		}
		if rows[i].Kind == ledger.RowMoved && !rows[i].Continuation {
			k.w.count("split", "votes with amounts on the company accounts", 1)
		}
		k.followBooks(t, &rows[i])
		if rows[i].Continuation || slices.Contains(rowsWithoutOutcome, rows[i].Kind) {
			continue
		}
		k.notePayment(t, &rows[i]) // before noteSweep marks the content as sent directly
		k.noteSweep(t, &rows[i])
		k.rowTimesAreRight(t, &rows[i])
		k.holdDoesNotExpireEarly(t, &rows[i])
		k.postedOnce(t, &rows[i])
		k.actors.checkRow(k.w, t, &rows[i])
		k.final.follow(t, &rows[i])
		if _, known := t.voted[rows[i].Record.ID()]; !known {
			t.voted[rows[i].Record.ID()] = rows[i].Index
		}
		k.followRow(t, &rows[i])
		// Check a refusal before recording its effect, so that it cannot justify itself.
		k.refusalIsJustified(t, &rows[i])
		k.updateSpendable(rows[i].Record.ID())
		k.followRefunds(t, &rows[i])
	}
	k.finalStaysFinal(t)
	if k.w.o.Cards {
		k.cards.follow(t, rows)
	}
	if len(rows) > 0 {
		k.holdsAreModelled(t)
		k.noOverdraft(t)
		k.onlyOverdrawsGoBelow(t)
		k.moneyIsConserved()
	}
}

// chainCoversEntry checks that the hash chain is unbroken. It recomputes the new link from the
// previous link, the entry and the entry's results.
func (k *checker) chainCoversEntry(t *shardTruth, e *raftpb.Entry, data []byte, results []ledger.Result) {
	// From this format level on, a link covers a hash of the entry instead of the entry itself.
	if t.state.Marks().Level >= ledger.LevelSafeguards {
		data = binary.LittleEndian.AppendUint64(nil, xxhash.Sum64(data))
	}
	link := binary.LittleEndian.AppendUint64(bytes.Clone(t.chains[len(t.chains)-1][:]), e.GetIndex())
	link = append(binary.LittleEndian.AppendUint64(link, e.GetTerm()), data...)
	for i := range results {
		link = append(link, byte(results[i].Code), byte(results[i].State), byte(results[i].Reason))
	}
	if _, sum := t.state.Chain(); sum != sha256.Sum256(link) {
		k.w.fail(CheckChain, "the chain of %s does not cover entry %d", t.id, e.GetIndex())
	}
}

// followRow applies a new history row to t.model, and checks that a commit or an abort agrees with
// the other participants.
func (k *checker) followRow(t *shardTruth, r *ledger.Row) {
	switch r.Kind {
	case ledger.RowGenesis:
		for a := range t.model { // order does not matter: all accounts get the same balance
			t.model[a].in.SetUint64(k.w.plan.opening)
			t.model[a].points = []point{{index: r.Index, in: ledger.Units(k.w.plan.opening)}}
		}
	case ledger.RowIntra:
		if r.State == ledger.Committed {
			t.move(r, +1, 0)
		}
	case ledger.RowPrepare:
		if r.State == ledger.Prepared {
			t.move(r, 0, +1)
			if k.w.faultsStopped {
				k.expectFinishInTime(t, r.Record.ID())
			}
			// While the transfer is prepared, a faulty client may try to finish it with invalid
			// proof.
			k.w.load.sendBystanderCertificate(r.Record.ID())
			k.w.load.sendCounterfeits(t, r)
		} else {
			k.abortIsLegal(t, r)
		}
	case ledger.RowCommit:
		t.move(r, +1, -1)
		k.commitIsLegal(t, r)
	case ledger.RowAbort:
		t.move(r, 0, -1)
		k.abortIsLegal(t, r)
	case ledger.RowTombstone:
		k.abortIsLegal(t, r)
	case ledger.RowHold, ledger.RowHoldEnd, ledger.RowAdjust: // only refShard models holds
	default:
		panic("unreachable: row kind")
	}
}

// move applies the net amounts of a row's operation to t.model. posted and prepared are the factors
// for the posted and the pending sums: a yes vote is (0, +1), its commit (+1, -1), and its abort
// (0, -1).
func (t *shardTruth) move(r *ledger.Row, posted, prepared int64) {
	for _, n := range netsOf(t.state.OperationOf(r)) {
		a := t.model[n.account]
		if a == nil {
			continue
		}
		sum, pending := a.out, a.reserved
		if n.credit {
			sum, pending = a.in, a.incoming
		}
		sum.Add(sum, new(big.Int).Mul(n.amount.Big(), big.NewInt(posted)))
		pending.Add(pending, new(big.Int).Mul(n.amount.Big(), big.NewInt(prepared)))
		a.note(r.Index)
	}
}

// note records the account's current sums in a.points, under the given log index.
func (a *modelAccount) note(index uint64) {
	p := point{index: index, in: amountOf(a.in), out: amountOf(a.out), incoming: amountOf(a.incoming), reserved: amountOf(a.reserved)}
	if n := len(a.points); n > 0 && a.points[n-1].index == index {
		a.points[n-1] = p
		return
	}
	a.points = append(a.points, p)
}

func amountOf(n *big.Int) ledger.Amount {
	low := new(big.Int).And(n, new(big.Int).SetUint64(math.MaxUint64))
	return ledger.Amount{Lo: low.Uint64(), Hi: new(big.Int).Rsh(n, 64).Uint64()}
}

// eachOtherParticipant calls f for every participant of the row's transfer except t, with the state
// that the transfer has there.
func (k *checker) eachOtherParticipant(t *shardTruth, r *ledger.Row, f func(o *shardTruth, state ledger.TransferState)) {
	c := k.contentOf(t, r)
	if c == nil {
		return
	}
	for _, p := range c.participants {
		if p != t.id {
			f(k.truth(p), k.truth(p).stateOf(c))
		}
	}
}

// contentOf returns the workload's record of a row's operation. It returns nil if the row has no
// operation, or the workload has no such content.
func (k *checker) contentOf(t *shardTruth, r *ledger.Row) *content {
	if r.Kind == ledger.RowTombstone || r.Kind == ledger.RowHoldEnd || r.Kind == ledger.RowGenesis {
		return nil
	}
	return k.w.load.contents[t.state.OperationOf(r).Digest()]
}

// stateOf returns the state of c on the shard. If different content has taken the id, c can never
// commit and counts as aborted.
func (t *shardTruth) stateOf(c *content) ledger.TransferState {
	o, ok := t.state.Lookup(c.ID)
	switch {
	case !ok:
		return ledger.None
	case o.HasRecord && !o.Operation().Same(c.op): // another operation has the id
		return ledger.Aborted
	case !o.HasRecord && !o.Wildcard && o.Digest != c.op.Digest(): // a tombstone for other content
		return ledger.Aborted
	}
	return o.State
}

// commitIsLegal checks atomicity: a shard commits only after every participant has voted yes.
func (k *checker) commitIsLegal(t *shardTruth, r *ledger.Row) {
	k.eachOtherParticipant(t, r, func(o *shardTruth, state ledger.TransferState) {
		if state != ledger.Prepared && state != ledger.Committed {
			k.w.fail(CheckAtomicity, "%s commits %s, but at %s it is %s; a commit needs the yes vote of every participant", t.id, r.Record.ID(), o.id, state)
		}
	})
}

// abortIsLegal checks atomicity: no shard aborts a transfer that another has committed, and a shard
// that voted yes aborts only after another participant has aborted.
func (k *checker) abortIsLegal(t *shardTruth, r *ledger.Row) {
	aborted := false
	k.eachOtherParticipant(t, r, func(o *shardTruth, state ledger.TransferState) {
		aborted = aborted || state == ledger.Aborted
		if state == ledger.Committed {
			k.w.fail(CheckAtomicity, "%s aborts %s, but at %s it is committed", t.id, r.Record.ID(), o.id)
		}
	})
	if r.Kind == ledger.RowAbort && !aborted {
		k.w.fail(CheckAtomicity, "%s aborts %s after voting yes, but no other participant has aborted it", t.id, r.Record.ID())
	}
}

// noOverdraft checks that no account is overdrawn without permission, counting reserved money as
// spent. It uses the ledger's own count for all accounts, and t.model for the founding accounts.
func (k *checker) noOverdraft(t *shardTruth) {
	// The ledger sets the flag Lowered on an account that is below its floor with permission.
	// Negative counts the accounts whose flag does not match their balance.
	if n := t.state.Negative(); n != 0 {
		k.w.fail(CheckFloor, "%d accounts of %s are below their floor without the Lowered flag, or have the flag without being below it", n, t.id)
	}
	left := new(big.Int)
	for a := range t.model { // order does not matter, except for which failure is reported
		m := t.model[a]
		left.Sub(m.in, m.out)
		if left.Sub(left, m.reserved).Sign() < 0 {
			k.w.fail(CheckFloor, "account %d of %s is overdrawn: its balance minus reservations is %s", a, t.id, left)
		}
	}
}

// noteOutcome records that a client has received the outcome d for c; by is the client's name. It
// checks agreement: all clients that get a definite outcome get the same outcome.
func (k *checker) noteOutcome(c *content, d txn.Decision, by string) {
	switch d {
	case txn.DecidedUnavailable:
		c.unavailable = true
		return
	case txn.DecidedAborted:
		k.final.noteRefusal(c.op, by)
	case txn.DecidedCommitted:
	default:
		return
	}
	if c.told != txn.Undecided && c.told != d {
		k.w.fail(CheckAgreement, "conflicting outcomes for %s: %s received %s, but %s received %s", c.ID, c.toldBy, c.told, by, d)
	}
	if c.told == txn.Undecided {
		c.told, c.toldBy, c.toldAt = d, by, k.w.now
	}
}

// notFoundIsJustified checks that an id is not reported as unknown if its commit was acknowledged
// before the request began.
func (k *checker) notFoundIsJustified(s *submission, by string) {
	for _, c := range k.w.load.byID[s.id] {
		if c.told == txn.DecidedCommitted && c.toldAt < s.start {
			k.w.fail(CheckAgreement, "%s was told that %s is unknown, but its commit had already been acknowledged to %s", by, s.id, c.toldBy)
		}
	}
}
