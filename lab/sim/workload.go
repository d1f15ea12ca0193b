package sim

import (
	"encoding/binary"
	"fmt"
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// This file decides what the clients do, and passes their results to the checkers. Besides
// transfers, clients make these requests, whose pages are in docs/internals/protocol:
//
//   - A resolve finds out the outcome of an id, and forces a decision if there is none. A cancel
//     also blocks an id that no shard knows yet (ids.md).
//   - A strong read of balances is linearizable. A stale read returns whatever one replica has
//     applied (reads.md).
//   - An audit computes a consistent total of all shards. Each shard withholds its replies from its
//     cut until the client has confirmed that all shards are withholding (audits.md).
//
// The workload seeks conflicts: it favours a few busy accounts, retries and cancels recent
// transfers, and reuses ids for different contents. It remembers the first definite outcome of each
// content, so the run fails if one client hears "committed" and another later hears "aborted".
//
// Start with operate and handleResult. In the workload's methods, l is the workload, c is a client,
// and k is usually a content.

// kind is the type of a client's request. submission.name describes each kind.
type kind uint8

const (
	askTransfer kind = 1 + iota
	askResolve
	askCancel
	askRead
	askStale
	askAudit
	askConfirm
	askChange
	askSweep
	askPast
	askRefunds
	askGrow
	askRefundID
	askChart
	askHold
	askWallet
)

// submission is one call of one client.
type submission struct {
	kind     kind
	client   int
	content  *content // what a transfer submits
	id       ledger.TransferID
	shard    shard.ID        // the target of a request to a single shard
	server   shard.ServerID  // the target server; 0 means the leader
	account  []shard.Account // the accounts to read
	number   uint32          // the audit number to confirm
	version  shard.Version   // the version of the table by which shard was chosen
	change   ledger.Change   // a write other than a transfer, such as opening an account
	sweep    *sweep
	query    *wire.QueryRequest
	then     func(body []byte)     // receives the reply to query
	answered func(*session.Result) // receives the result, in workloads of several steps
	// pauseEnded is set if, when the request started, the shard was no longer withholding replies
	// for the audit that is to be confirmed.
	pauseEnded bool
	// belowLevel is set if, at the start, one of the transfer's shards was below the format level
	// that checker.belowLevel requires.
	belowLevel     bool
	start          int64  // when the request started
	appliedAtStart uint64 // for a read, the highest index that any replica had applied at the start
}

// name describes the submission in the trace and in failure reports. The text is also part of the
// trace hash.
func (s *submission) name() string {
	switch s.kind {
	case askTransfer:
		return "transfer " + operationText(s.content.op)
	case askResolve:
		return "resolve " + s.id.String()
	case askCancel:
		return "cancel " + s.id.String()
	case askRead:
		if s.server != 0 {
			return fmt.Sprintf("read %d of server %s", s.account, s.server)
		}
		return fmt.Sprintf("read %d", s.account)
	case askStale:
		return fmt.Sprintf("read %d as server %s has it", s.account, s.server)
	case askConfirm:
		return fmt.Sprintf("ask server %s of %s about audit %d", s.server, s.shard, s.number)
	case askSweep:
		return "transfer all " + operationText(s.sweep.request)
	case askRefunds:
		return fmt.Sprintf("read the refunds of %s on %s", s.id, s.shard)
	case askRefundID:
		return fmt.Sprintf("look up or use up the id of refund %s on %s", s.id, s.shard)
	case askPast:
		return fmt.Sprintf("query of kind %d with the arguments %x at %s", s.query.Kind, s.query.Args, s.shard)
	case askHold:
		return "place or cancel hold " + s.id.String()
	case askWallet:
		return fmt.Sprintf("read wallet %d", s.account)
	case askAudit:
		return "audit"
	case askGrow:
		return "a step of growing at " + s.shard.String()
	case askChange, askChart:
		return fmt.Sprintf("change of kind %d at %s", s.change.Kind(), s.shard)
	}
	panic("unreachable: kind")
}

// content is one distinct operation that the workload has created, and what is known of its
// outcome. Several contents may share an id, because clients may be faulty or malicious.
type content struct {
	ledger.Transfer
	op     ledger.Operation // all records; Transfer is the first of them, decoded
	clerk  bool             // it uses a currency of the workload in clerks.go
	placed                  // its shards under the newest placement table
	nets   []net            // its combined effect on each account
	// abortedAt is when the first of its shards aborted it, or 0 if none has.
	abortedAt    int64
	submissions  int  // number of submissions of this content
	sentDirectly bool // it may also have reached a shard without a submission
	secret       bool // its id is generated, and no caller has learned it yet
	// createdAt is when the content was created, which is no later than its first submission.
	createdAt int64
	// told is the first definite outcome that was reported. toldBy names the client that received
	// it, and toldAt is the time.
	told        txn.Decision
	toldBy      string
	toldAt      int64
	toldReason  ledger.Reason // the reason in the latest answer to a submission
	unavailable bool          // its only submission was reported as certainly not applied
	// epochComputed is set once commitEpoch has cached its results in committed and epoch.
	epochComputed, committed bool
	epoch                    uint32
}

// workload generates the clients' operations and records their results.
type workload struct {
	w                 *world
	rng               random
	contents          map[ledger.Digest]*content
	clerks            clerks
	historians        historians
	accountants       accountants
	refunder          refunder
	cards             *cardNetwork
	lenders           *lenders
	reuseRng          random     // the random stream of reuse.go
	order             []*content // all contents, oldest first
	byID              map[ledger.TransferID][]*content
	nextID            uint64
	blocks            []txn.Block                 // signed votes seen on the network, for faulty clients to replay
	tables            []txn.Table                 // signed placement tables, for the same purpose
	plans             []serverapi.Plan            // certified split plans, for the same purpose
	traps             map[ledger.TransferID]*trap // transfers that a faulty client targets (liar.go)
	finalRequestsLeft int                         // how many of the final resolves and audits (resolveAll) are unfinished
	last              lastRound
	// unaudited is set if the audit of resolveAll failed and must be repeated.
	unaudited bool
	pending   []ledger.TransferID // the ids that resolveMore has yet to send
	accounts  []shard.Account     // all founding accounts
}

func newWorkload(w *world) *workload {
	l := &workload{
		w: w, rng: newRandom(w.o.Seed, "workload"),
		contents: map[ledger.Digest]*content{}, clerks: newClerks(w), byID: map[ledger.TransferID][]*content{},
		traps: map[ledger.TransferID]*trap{}, historians: newHistorians(w.o.Seed), refunder: newRefunder(w),
		reuseRng: newRandom(w.o.Seed, "reuse"), accountants: newAccountants(w.o),
	}
	l.cards = newCardNetwork(l)
	l.lenders = &lenders{workload: l, rng: newRandom(w.o.Seed, "conditions")}
	for i := range w.topology.Clusters {
		r := w.topology.Clusters[i].Range
		for a := r.First; a <= r.Last; a++ {
			l.accounts = append(l.accounts, a)
		}
	}
	if w.plan.liars {
		w.after(3*second, l.lie)
	}
	if w.plan.liars && w.o.Splits {
		w.after(3*second, l.sendBadTables)
		w.after(3*second, l.replayPlans)
	}
	if w.plan.garbage {
		w.after(3*second, l.sendGarbage)
	}
	return l
}

// begin starts a client's stream of operations. A restarted client first retries or resolves a few
// recent operations of any client, like an application that recovers from a crash.
func (l *workload) begin(c *clientProc) {
	if c.boot > 1 && !l.w.faultsStopped { // boot is 1 at the first start
		for _, k := range l.recent(3) {
			if l.rng.chance(0.5) {
				l.submit(c, k)
			} else {
				l.resolveOrCancel(c, askResolve, k.ID)
			}
		}
	}
	if l.w.o.IDCheck && !l.w.faultsStopped {
		l.reuseGeneratedID(c) // while the client has no tickets yet
	}
	l.scheduleNext(c)
}

// scheduleNext schedules a client's next operation after a random think time, until the liveness
// phase begins. A client that has 8 or more requests in flight skips its turn.
func (l *workload) scheduleNext(c *clientProc) {
	c.after(l.rng.between(0, 2*l.w.plan.thinkUs), func() {
		if l.w.faultsStopped {
			return
		}
		if c.busy < 8 {
			l.operate(c)
		}
		l.scheduleNext(c)
	})
}

// recent draws up to n of the 24 newest contents, possibly with repeats. It leaves out those whose
// id is secret.
func (l *workload) recent(n int) []*content {
	var out []*content
	for range min(n, len(l.order)) {
		back := l.rng.IntN(min(len(l.order), 24))
		if k := l.order[len(l.order)-1-back]; !k.secret {
			out = append(out, k)
		}
	}
	return out
}

// operate starts one random operation. Each specialized workload may take the client's turn first.
// If none does, the client transfers between founding accounts, or retries, resolves or cancels.
func (l *workload) operate(c *clientProc) {
	if l.beginBackup(c) || l.reuseID(c) || l.readPast(c) || l.readFeed(c) || l.keepBooks(c) || l.cards.act() || l.lenders.act() {
		return
	}
	if l.rng.chance(l.w.plan.audits) {
		l.audit(c)
		return
	}
	if l.rng.chance(l.w.plan.reads) {
		l.drawRead(c)
		return
	}
	if l.drawRefund(c) {
		return
	}
	if l.clerks.rng.chance(l.clerks.share) {
		l.beginClerkOperation(c)
		return
	}
	known := l.recent(1)
	switch n := l.rng.IntN(100); {
	case n < 10:
		l.submitBatch(c, known)
	case n < 76 || len(known) == 0:
		l.submit(c, l.drawAny(ledger.TransferID{}))
	case n < 85:
		l.submit(c, known[0]) // a retry
	case n < 88:
		l.submit(c, l.drawAny(known[0].ID)) // different content under a used id
	case n < 91:
		l.resolveOrCancel(c, askResolve, known[0].ID)
	case n < 93:
		id := known[0].ID
		if l.rng.chance(0.3) {
			id = l.newID() // an id that no shard knows
		}
		l.resolveOrCancel(c, askCancel, id)
	case n < 97:
		l.race(c)
	case l.rng.chance(l.w.plan.spread):
		l.abandon()
	default:
		l.startBurst()
	}
}

// drawRead starts a strong or stale read of random accounts. Some strong reads go to a random
// server, which may not be the leader.
func (l *workload) drawRead(c *clientProc) {
	server := shard.ServerID(0)
	cluster := pick(l.rng, withAccounts(c.view()))
	if l.rng.chance(0.3) {
		server = pick(l.rng, l.w.serversOf(cluster.Shard)).id
	}
	if l.rng.chance(0.1) {
		l.readStale(c, pick(l.rng, l.accounts))
		return
	}
	r := cluster.Range
	accounts := []shard.Account{l.accountIn(r)}
	if l.rng.chance(l.w.plan.hot) {
		accounts[0] = r.First
	}
	for l.rng.chance(l.w.plan.many) && len(accounts) < 4 {
		accounts = append(accounts, l.accountIn(r))
	}
	l.read(c, server, accounts...)
}

// newID returns an unused id. Like a ULID, it normally begins with the time. faultClientTime
// imitates a client whose clock is up to ten years ahead.
func (l *workload) newID() ledger.TransferID {
	l.nextID++
	var id ledger.TransferID
	at := l.w.now
	if l.w.plan.clientTime && l.rng.chance(0.3) {
		l.w.countFault(faultClientTime)
		at += l.rng.between(0, 10*365*86400*second)
	}
	// Three of every 32 seeds round the time down.
	if n := l.w.o.Seed % 32; n == 7 || n == 11 || n == 16 {
		at -= at % (20 * second) // consecutive ids, like those of a busy client
	}
	// The first half is the time, and is never zero. The counter in the second half makes the id
	// unique.
	binary.BigEndian.PutUint64(id[:], uint64(at)<<8|1)
	binary.BigEndian.PutUint64(id[8:], l.nextID)
	if l.w.plan.ids.scattered && l.nextID%4 != 0 { // like the hash of a text id
		binary.BigEndian.PutUint64(id[:], l.nextID*0x9e3779b97f4a7c15)
	}
	return id
}

// account draws a founding account. With the probability plan.hot, it draws one of two busy
// accounts per founding shard, so that transfers conflict.
func (l *workload) account() shard.Account {
	if l.rng.chance(l.w.plan.hot) {
		i := l.rng.IntN(l.w.plan.shards) * l.w.plan.accounts
		second := l.rng.IntN(min(2, l.w.plan.accounts))
		if l.w.o.Splits {
			second *= l.w.plan.accounts - 1 // the shard's last account, which a split moves
		}
		return l.accounts[i+second]
	}
	return pick(l.rng, l.accounts)
}

// draw makes a transfer between founding accounts, under a new id if id is zero. A few have an
// unknown payee, a zero amount or an excessive amount.
func (l *workload) draw(id ledger.TransferID) *content {
	if id.IsZero() {
		id = l.newID()
	}
	r := ledger.Transfer{
		ID: id, Debit: l.account(), Credit: l.account(),
		Amount: ledger.Units(uint64(l.rng.between(1, int64(l.w.plan.opening)))),
	}
	// Redraw the payee a few times, so that plan.cross steers how many transfers cross shards.
	for range 8 {
		a, _ := l.w.topology.ShardOf(r.Debit)
		b, _ := l.w.topology.ShardOf(r.Credit)
		if r.Debit != r.Credit && (a != b) == l.rng.chance(l.w.plan.cross) {
			break
		}
		r.Credit = l.account()
	}
	switch n := l.rng.IntN(200); {
	case n < 10: // usually more than the payer has
		r.Amount = ledger.Units(l.w.plan.opening*2 + 1)
	case n == 10:
		r.Credit = 999_999 // no such account
	case n == 11:
		r.Amount = ledger.Amount{}
	case n == 12:
		r.Amount = ledger.MaxMoved
	}
	return l.content(r.Record())
}

// content returns the content with the given records, and registers it if it is new.
func (l *workload) content(op ...ledger.Record) *content {
	digest := ledger.DigestOf(op...)
	if k := l.contents[digest]; k != nil {
		return k
	}
	k := &content{Transfer: ledger.TransferOf(&op[0]), op: op, createdAt: l.w.now}
	k.nets = netsOf(k.op)
	k.placed = k.placedBy(l.w.table)
	k.clerk = k.Currency != 0
	if payment, ok := k.op.RefundOf(); ok {
		l.w.check.refunds.byPayment[payment] = append(l.w.check.refunds.byPayment[payment], k)
	}
	l.contents[digest] = k
	l.order = append(l.order, k)
	l.byID[k.ID] = append(l.byID[k.ID], k)
	return k
}

// track records a request that a client has just started, so that its result is passed to
// handleResult.
func (l *workload) track(c *clientProc, op session.OpID, s *submission) {
	s.client, s.start = c.id, l.w.now
	l.w.tracef(c.name(), "%s", s.name())
	c.ask(op, s)
}

// submit sends an operation through client c. If package client would not send it because a shard's
// format level is too low, submit sends it directly instead, like a faulty client.
func (l *workload) submit(c *clientProc, k *content) {
	if l.w.check.precedesItsLevel(k) {
		l.sendDirectly(k)
		return
	}
	k.submissions++
	l.track(c, c.driver.Transfer(k.op, l.originOf(k.op)), &submission{kind: askTransfer, content: k, id: k.ID, belowLevel: l.w.check.belowLevel(k)})
}

// submitBatch submits two to five transfers as one batch. Sometimes the batch retries an earlier
// transfer, or contains the same transfer twice.
func (l *workload) submitBatch(c *clientProc, known []*content) {
	var batch []*content
	for range 2 + l.rng.IntN(4) {
		k := l.draw(ledger.TransferID{})
		switch n := l.rng.IntN(16); {
		// Retry an earlier content only if it fits a batch: it has one record, does not adjust a
		// hold, and its shards have the format level for it.
		case n == 0 && len(known) > 0 && len(known[0].op) == 1 && !adjusts(known[0].op) && !l.w.check.precedesItsLevel(known[0]):
			k = known[0]
		case n == 1 && len(batch) > 0:
			k = batch[0]
		}
		batch = append(batch, k)
	}
	l.submitAll(c, batch)
}

// submitAll submits transfers of one record each as one batch.
func (l *workload) submitAll(c *clientProc, batch []*content) {
	var subs []*submission
	var records []ledger.Record
	var origins []session.Origin
	for _, k := range batch {
		k.submissions++
		s := &submission{kind: askTransfer, content: k, id: k.ID, client: c.id, start: l.w.now}
		subs, records, origins = append(subs, s), append(records, k.op...), append(origins, l.originOf(k.op))
		l.w.tracef(c.name(), "in a batch: %s", s.name())
	}
	c.ask(c.driver.TransferBatch(records, origins), subs...)
}

// resolveOrCancel starts a resolve or a cancel of an id, as what says. A cancel draws the reason
// that the shards will record for the abort.
func (l *workload) resolveOrCancel(c *clientProc, what kind, id ledger.TransferID) {
	op := session.OpID(0)
	if what == askCancel {
		op = c.driver.Refuse(id, pick(l.rng, []ledger.Reason{ledger.ReasonCancelled, ledger.ReasonCancelled, ledger.ReasonNoAccount, ledger.ReasonNoHold}))
	} else {
		op = c.driver.Resolve(id)
	}
	l.track(c, op, &submission{kind: what, id: id})
}

// read starts a strong read of accounts on one shard. If server is not 0, the request goes only to
// that server, even if it is not the leader.
func (l *workload) read(c *clientProc, server shard.ServerID, accounts ...shard.Account) {
	s := c.home(accounts[0])
	// Drop accounts that a split has separated from the first.
	accounts = slices.DeleteFunc(slices.Clone(accounts), func(a shard.Account) bool { return c.home(a) != s })
	op := c.call(session.Call{Shard: s, Server: server, Build: func(h wire.Header) wire.Message {
		return &wire.BalanceRequest{Header: h, Strong: true, Accounts: accounts}
	}})
	sub := &submission{kind: askRead, shard: s, server: server, account: accounts, appliedAtStart: uint64(len(l.w.check.truth(s).entries))}
	l.track(c, op, sub)
}

// confirm asks one server whether its shard is still withholding replies for an audit. Any client
// may ask any server, but only the leader can know the answer.
func (l *workload) confirm(c *clientProc, s *server, number uint32) {
	op := c.call(session.Call{Shard: s.shard, Server: s.id, Build: func(h wire.Header) wire.Message {
		return &wire.AuditRequest{Header: h, Step: wire.AuditConfirm, Number: number}
	}})
	over := l.w.check.truth(s.shard).ref.cutStatus(number) != ledger.ResultWithholding
	l.track(c, op, &submission{kind: askConfirm, shard: s.shard, server: s.id, number: number, pauseEnded: over})
}

// readStale reads one account from one replica, whatever it has applied.
func (l *workload) readStale(c *clientProc, a shard.Account) {
	s := c.home(a)
	server := pick(l.rng, l.w.serversOf(s)).id
	op := c.call(session.Call{Shard: s, Server: server, Build: func(h wire.Header) wire.Message {
		return &wire.BalanceRequest{Header: h, Accounts: []shard.Account{a}}
	}})
	l.track(c, op, &submission{kind: askStale, shard: s, server: server, account: []shard.Account{a}})
}

// audit starts an audit of the whole bank. Half of the time, a client also asks every server to
// confirm its shard's latest audit, during this audit or shortly after it.
func (l *workload) audit(c *clientProc) {
	l.track(c, c.driver.Audit(), &submission{kind: askAudit})
	if l.w.faultsStopped || l.rng.chance(0.5) {
		return
	}
	other := pick(l.rng, l.w.clients)
	l.soon(other, 4*second, func() {
		for _, s := range l.w.servers {
			if other.view().Cluster(s.shard) == nil {
				continue
			}
			if number := l.w.check.truth(s.shard).ref.epoch; number > 0 {
				l.confirm(other, s, number)
			}
		}
	})
}

// handleAuditResult handles the result of an audit. The final audit, on a healed bank, must
// succeed.
func (l *workload) handleAuditResult(c *clientProc, s *submission, r *session.Result) {
	if r.Audit == nil {
		l.w.count("audit", "came to nothing", 1)
		l.w.tracef(c.name(), "audit failed: %s %s", r.Shard, r.Detail)
	} else {
		l.w.count("audit", "proven", 1)
		l.w.count("audit", "number that proved nothing", r.Audit.Retries)
		l.w.tracef(c.name(), "audit: number %d: %s", r.Audit.Number, r.Audit.Parts)
		l.w.check.auditEnds(s, c.name(), r.Audit)
		l.markBackupCuts(c, r.Audit)
	}
	// The rest applies only to the final audit, which resolveAll starts.
	if l.finalRequestsLeft == 0 || !l.w.faultsStopped {
		return
	}
	l.finalRequestsLeft--
	if l.unaudited = r.Audit == nil && l.w.nemesis.hadSlowLeader(); l.unaudited {
		return // a slow leader can make the audit time out; askAgain repeats it
	}
	if r.Audit == nil {
		l.w.fail(CheckProgress, "the final audit failed, but must succeed on a healthy bank: %s %s", r.Shard, r.Detail)
	}
}

// handleResult adds a request's result to the trace hash, and passes it to the checks and to the
// workload that made the request.
func (l *workload) handleResult(c *clientProc, s *submission, r *session.Result) {
	l.w.hashEvent('d', uint64(c.id), uint64(r.Decision)<<8|uint64(r.Reason), []byte(s.name()))
	switch s.kind {
	case askTransfer:
		l.w.count("transfer", r.Decision.String(), 1)
		l.w.tracef(c.name(), "%s: outcome %s %s", s.name(), r.Decision, reasonText(r.Reason))
		s.content.toldReason = r.Reason
		// A refusal must be final. To test that, the content is sent again with the given
		// probability.
		if r.Reason == ledger.ReasonTooManyShards || r.Reason == ledger.ReasonPayersApart {
			l.w.check.levelRefusalIsJustified(s, c.name(), r.Reason)
			l.w.check.final.sendAgain(s.content, 0.8)
		}
		if r.Decision == txn.DecidedAborted {
			l.w.check.abortIsRecorded(s.content, c.name())
			l.w.check.final.sendAgain(s.content, 0.05)
		}
		if r.Decision == txn.DecidedCommitted {
			l.w.check.reportedTimeIsRight(s.content, r.CommitNs, c.name())
		}
		l.w.check.noteOutcome(s.content, r.Decision, c.name())
		if adjusts(s.content.op) {
			l.w.check.cards.reportedAmountIsRight(s.content.op, r)
		}
		l.clerks.noteOutcome(s.content, r)
		l.checkLastTransfer(s, r)
		if s.answered != nil {
			s.answered(r)
		}
	case askResolve, askCancel:
		l.w.tracef(c.name(), "%s: outcome %s %s (not found: %v)", s.name(), r.Decision, reasonText(r.Reason), r.NotFound)
		l.w.count("resolve or cancel", r.Decision.String(), 1)
		l.handleResolveOrCancel(c, s, r)
	case askGrow, askRefundID, askChart, askHold, askWallet:
		s.answered(r)
	case askSweep:
		l.handleSweepResult(c, s, r)
	case askAudit:
		l.handleAuditResult(c, s, r)
	case askRefunds:
		if r.Reply != nil {
			l.w.check.refundQueryIsFresh(s, c.name(), r.Reply.Body)
		}
	case askPast:
		l.handleQueryResult(c, s, r)
	case askStale:
		if r.Reply != nil && len(r.Reply.Balances) == 1 {
			l.w.check.ownerAnswered(s, c.name(), r.Reply)
			l.w.check.staleIsExact(c.name(), r.Reply)
		}
	case askRead:
		if r.Reply != nil && len(r.Reply.Balances) > 0 {
			l.w.check.ownerAnswered(s, c.name(), r.Reply)
			l.w.check.readEnds(s, c.name(), r.Reply)
		}
	case askChange:
		if r.Reply != nil && len(r.Reply.Results) == 1 {
			l.clerks.noteChange(s, &r.Reply.Results[0])
			if r.Reply.Results[0].Code == ledger.ResultChanged {
				l.eraseCopies(c, s)
			}
		}
	case askConfirm:
		if r.Reply != nil && len(r.Reply.Results) == 1 {
			l.w.check.confirmationIsFresh(s, c.name(), &r.Reply.Results[0])
		}
	}
}

func reasonText(r ledger.Reason) string {
	if r == ledger.ReasonNone {
		return ""
	}
	return "(" + r.String() + ")"
}

// handleResolveOrCancel handles the result of a resolve or cancel. If a definite outcome can be
// attributed to a content, it must agree with all other outcomes reported for that content.
func (l *workload) handleResolveOrCancel(c *clientProc, s *submission, r *session.Result) {
	if l.w.faultsStopped {
		l.handleFinalResolve(c, s, r)
	}
	if r.NotFound {
		l.w.check.notFoundIsJustified(s, c.name())
	}
	if r.Decision != txn.DecidedCommitted && r.Decision != txn.DecidedAborted {
		return
	}
	k := l.contents[r.Operation.Digest()]
	// A result without records (its payer is 0) is unambiguous if the id has only one content.
	if k == nil && ledger.TransferOf(&r.Operation[0]).Debit == 0 && len(l.byID[s.id]) == 1 {
		k = l.byID[s.id][0]
	}
	if _, placed := l.w.check.cards.placedAt[s.id]; k == nil && placed && r.Operation.UpTo() {
		return // holds with partial approval are not contents, but a garbage request may share the id
	}
	if k == nil && r.Decision == txn.DecidedCommitted {
		l.w.fail(CheckAgreement, "%s was told that %s committed, with content that was never submitted: %+v",
			c.name(), s.id, r.Operation)
		return
	}
	if k != nil {
		l.w.check.noteOutcome(k, r.Decision, c.name()+", "+s.name())
	}
}

// resolveAll makes the first client audit the bank and resolve the id of every content. It checks
// liveness: once the faults have stopped, each id must be committed, aborted or not found.
func (l *workload) resolveAll() {
	seen := map[ledger.TransferID]bool{}
	for _, k := range l.order {
		if !seen[k.ID] {
			seen[k.ID] = true
			l.pending = append(l.pending, k.ID)
		}
	}
	l.finalRequestsLeft = len(l.pending) + 1 // the resolves and the audit
	c := l.w.clients[0]
	c.disarm() // the client must not crash now
	l.audit(c)
	l.resolveMore()
}

// resolvesAtOnce bounds the resolves in flight.
const resolvesAtOnce = 64

// extraResolveUs returns the extra time that the unfinished requests get if a slow server may be
// leader.
func (l *workload) extraResolveUs() int64 {
	return slowResolveUs + int64((l.finalRequestsLeft+resolvesAtOnce-1)/resolvesAtOnce)*slowRoundUs
}

// resolveMore keeps a bounded number of resolves in flight.
func (l *workload) resolveMore() {
	c := l.w.clients[0]
	for c.up && c.busy < resolvesAtOnce && len(l.pending) > 0 {
		id := l.pending[0]
		l.pending = l.pending[1:]
		l.resolveOrCancel(c, askResolve, id)
	}
}

// handleFinalResolve handles the result of one of the final resolves. The outcome must be definite
// or "not found", unless a slow server has been leader: then the id is queued again.
func (l *workload) handleFinalResolve(c *clientProc, s *submission, r *session.Result) {
	// Only the first client, whose id is 1, sends the final resolves.
	if c.id != 1 || s.kind != askResolve || l.finalRequestsLeft == 0 {
		return
	}
	open := r.Decision == txn.DecidedUnknown || r.Decision == txn.DecidedUnavailable && !r.NotFound
	if open && l.w.nemesis.hadSlowLeader() {
		l.pending = append(l.pending, s.id) // try again later
		l.resolveMore()
		return
	}
	if open {
		l.w.fail(CheckProgress, "%s must end as committed, aborted or not found on a healthy bank, but got: %s: %s", s.name(), r.Decision, r.Detail)
		return
	}
	l.finalRequestsLeft--
	l.resolveMore()
}

func (l *workload) resolved() bool { return l.finalRequestsLeft == 0 }

func (l *workload) unresolved() string {
	return fmt.Sprintf("%d resolve or audit requests are unfinished", l.finalRequestsLeft)
}
