package replica

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// call identifies a request, and says where its reply goes. The zero call stands for the replica's
// own work, which gets no reply.
type call struct {
	server  uint32 // the sending server, or 0 for a client
	conn    uint64
	request uint64
}

// answers collects the results of a turn by request, until flushAnswers sends them.
type answers struct {
	open   map[call]*answer
	order  []call          // keys of open in insertion order, which keeps the output deterministic
	closed map[uint64]bool // connections closed since the last flush
	// recent is the element of open that get returned last, or nil. The items of a batch are
	// answered one after the other, so it saves a lookup for each.
	recent *answer
}

// answer is what one request has accumulated since the last flush.
type answer struct {
	call call
	// reply has the results of items. refusal is sent after it, and has a status for all items that
	// are still unanswered. Either may be nil.
	reply, refusal *wire.Reply
	earlier        []*wire.Reply // completed replies to a TRANSFER, with other commit times
	groups         []voteGroup   // facts to sign and attach to reply
	audit          bool          // reveals only an audit's progress or a leaderlessStatus; never withheld
}

// voteGroup holds facts about transfers with the same participants. They are signed together, as
// one certificate block.
type voteGroup struct {
	participants []shard.ID
	votes        []txn.Vote
	entry        ledger.EntryID // the newest log entry that any of the votes names
}

// groupsSearched bounds the linear search for a vote's group, so that a request with thousands of
// participant sets does not take quadratic time. If the search misses a group, its participant set
// gets a second block, which is equally valid.
const groupsSearched = 64

func (a *answers) init() { a.open, a.closed = map[call]*answer{}, map[uint64]bool{} }

func (a *answers) get(c call) *answer {
	if a.recent != nil && a.recent.call == c {
		return a.recent
	}
	ans := a.open[c]
	if ans == nil {
		ans = &answer{call: c}
		a.open[c] = ans
		a.order = append(a.order, c)
	}
	a.recent = ans
	return ans
}

// take removes and returns the answer to a request in order.
func (a *answers) take(c call) *answer {
	ans := a.open[c]
	delete(a.open, c)
	a.recent = nil
	return ans
}

// ok returns c's reply with the status OK, and creates it if necessary.
func (a *answers) ok(c call) *wire.Reply {
	ans := a.get(c)
	if ans.reply == nil {
		ans.reply = &wire.Reply{Request: c.request, Status: wire.StatusOK}
	}
	return ans.reply
}

// status answers all items of a request that have no result yet. The first status wins, except that
// LOST overrides any other: a definite refusal must not hide that an item may still commit.
func (a *answers) status(c call, s wire.Status, text string) { a.refuse(c, s, wire.CodeNone, text) }

// notReady is status for a notice.
func (a *answers) notReady(c call, n wire.Notice) { a.refuse(c, wire.StatusNotReady, n.Code, n.Text) }

// refuse is status with a code.
func (a *answers) refuse(c call, s wire.Status, code wire.Code, text string) {
	if c == (call{}) {
		return
	}
	if ans := a.get(c); ans.refusal == nil || s == wire.StatusLost {
		ans.refusal = &wire.Reply{Request: c.request, Status: s, Code: code, Text: text}
	}
}

func (a *answers) result(c call, item uint32, res *ledger.Result) {
	r := a.ok(c)
	r.Results = append(r.Results, wireResult(item, res))
}

// replyWithCommitTime returns the reply to which items of a TRANSFER with the given commit time are
// added. A reply carries only one commit time, so a different time starts a new reply. That happens
// only with retries and deferrals.
func (a *answers) replyWithCommitTime(c call, commitNs int64) *wire.Reply {
	ans := a.get(c)
	if r := ans.reply; r != nil && r.CommitNs == commitNs {
		return r
	} else if r != nil && (r.CommitNs != 0 || len(r.Committed) > 0 || slices.ContainsFunc(r.Results, takesCommitTime)) {
		r.Committed = mergeRuns(r.Committed)
		ans.earlier, ans.reply = append(ans.earlier, r), nil
	}
	r := a.ok(c)
	r.CommitNs = commitNs
	return r
}

// takesCommitTime reports whether a result relies on the commit time of its reply, even if that
// time is 0.
func takesCommitTime(r wire.Result) bool { return r.State == ledger.Committed && r.TimeNs == 0 }

// committed reports an item as committed.
func (a *answers) committed(c call, item uint32, commitNs int64) {
	r := a.replyWithCommitTime(c, commitNs)
	r.Committed = withItem(r.Committed, item)
}

// voted reports a yes vote for an item of a PREPARE. The certificate is added separately, by vote.
func (a *answers) voted(c call, item uint32) {
	r := a.ok(c)
	r.Voted = withItem(r.Voted, item)
}

func withItem(runs []wire.Run, item uint32) []wire.Run {
	if n := len(runs); n > 0 && runs[n-1].First+runs[n-1].Count == item {
		runs[n-1].Count++
		return runs
	}
	return append(runs, wire.Run{First: item, Count: 1})
}

// mergeRuns sorts runs and merges those that touch or overlap. Deferred items can be answered out
// of order.
func mergeRuns(runs []wire.Run) []wire.Run {
	slices.SortFunc(runs, func(a, b wire.Run) int { return cmp.Compare(a.First, b.First) })
	out := runs[:0]
	for _, run := range runs {
		if n := len(out); n > 0 && out[n-1].First+out[n-1].Count >= run.First {
			out[n-1].Count = max(out[n-1].Count, run.First+run.Count-out[n-1].First)
			continue
		}
		out = append(out, run)
	}
	return out
}

// audit answers a step of an audit.
func (a *answers) audit(c call, res *ledger.Result) {
	a.get(c).audit = true
	a.result(c, 0, res)
}

// vote adds a fact for flushAnswers to sign. Facts with the same participants share a block.
func (a *answers) vote(c call, parts []shard.ID, v txn.Vote, entry ledger.EntryID) {
	ans := a.get(c)
	for i := len(ans.groups) - 1; i >= max(0, len(ans.groups)-groupsSearched); i-- {
		if g := &ans.groups[i]; slices.Equal(g.participants, parts) {
			if len(g.votes) == cap(g.votes) {
				g.votes = slices.Grow(g.votes, len(g.votes)) // append would add only a quarter, and copy more often
			}
			g.votes = append(g.votes, v)
			if entry.Index > g.entry.Index {
				g.entry = entry
			}
			return
		}
	}
	ans.groups = append(ans.groups, voteGroup{participants: slices.Clone(parts), votes: []txn.Vote{v}, entry: entry})
}

// flushAnswers signs the collected facts, and sends or withholds the replies. If an audit has
// stopped withholding, it first sends the replies that were withheld.
func (r *Replica) flushAnswers() {
	a := &r.answers
	if r.state.Withholding() == 0 {
		r.releaseWithheld()
	}
	for _, c := range a.order {
		ans := a.take(c)
		if c.server == 0 && a.closed[c.conn] {
			continue
		}
		if ans.reply != nil {
			ans.reply.Committed, ans.reply.Voted = mergeRuns(ans.reply.Committed), mergeRuns(ans.reply.Voted)
			for _, g := range ans.groups {
				stamp := txn.Stamp{Term: r.Group.Term(), Entry: g.entry}
				ans.reply.Blocks = append(ans.reply.Blocks, r.options.Keys.SignAt(r.options.Shard, r.smap.Version(), stamp, g.votes))
			}
		}
		for _, m := range ans.earlier {
			if !r.withhold(c, m) {
				r.reply(c, m)
			}
		}
		for _, m := range []*wire.Reply{ans.reply, ans.refusal} {
			if m != nil && (ans.audit || !r.withhold(c, m)) {
				r.reply(c, m)
			}
		}
	}
	a.order = a.order[:0]
	clear(a.closed)
}

// reply puts m into the output, with a hint about the leader and its ticket. It bypasses
// withholding.
func (r *Replica) reply(c call, m *wire.Reply) {
	m.Leader = r.Group.Leader()
	if c.server == 0 {
		m.Ticket = r.ticket()
	}
	if m.Status == wire.StatusWrongShard {
		m.Table = r.table
	}
	r.out.Sends = append(r.out.Sends, Send{Server: shard.ServerID(c.server), Conn: c.conn, Message: m})
}

func wireResult(item uint32, res *ledger.Result) wire.Result {
	return wire.Result{
		Item: item, Code: res.Code, State: res.State, Reason: res.Reason, Account: res.Account,
		Available: res.Available, Epoch: res.Epoch, Index: res.Index, Row: res.Row, TimeNs: res.TimeNs,
	}
}

// withheld holds the replies that are delayed until the shard stops withholding for an audit.
type withheld struct {
	replies []withheldReply // in the order in which they will be sent
	calls   map[call]bool   // requests that have a reply in replies
	bytes   int
	voided  uint32 // the last audit for which VOID was proposed because of Limits.WithheldBytes
}

type withheldReply struct {
	call  call
	reply *wire.Reply
	bytes int
}

// withheldSize approximates the memory of a withheld reply, in addition to its encoded size.
const withheldSize = 272

// revealsState reports whether a reply could depend on a log entry. A bare status, such as BUSY or
// the acknowledgement of a FINISH, does not.
func revealsState(m *wire.Reply) bool {
	return len(m.Committed)+len(m.Voted)+len(m.Results)+len(m.Blocks)+len(m.Balances)+len(m.Body) > 0
}

// withhold queues m if the shard is withholding for an audit, and reports whether it did. A reply
// that reveals no state is withheld only if an earlier reply to the same request is. A status
// applies to all items without a result, so it must not overtake the results.
func (r *Replica) withhold(c call, m *wire.Reply) bool {
	h, number := &r.withheld, r.state.Withholding()
	if number == 0 || !revealsState(m) && !h.calls[c] {
		return false
	}
	if h.calls == nil {
		h.calls = map[call]bool{}
	}
	w := withheldReply{call: c, reply: m, bytes: withheldSize + len(wire.Append(nil, m))}
	h.calls[c] = true
	h.replies = append(h.replies, w)
	h.bytes += w.bytes
	r.Group.Counters["audit_withheld"]++
	if h.bytes > r.options.Limits.WithheldBytes && r.lead.participant != nil && h.voided != number {
		h.voided = number
		r.voidAudit(number)
	}
	return true
}

// releaseWithheld sends all withheld replies in their original order.
func (r *Replica) releaseWithheld() {
	for _, w := range r.withheld.replies {
		r.reply(w.call, w.reply)
	}
	r.withheld = withheld{}
}

// close drops the withheld replies for a client connection that has closed.
func (h *withheld) close(conn uint64) {
	h.replies = slices.DeleteFunc(h.replies, func(w withheldReply) bool {
		gone := w.call.server == 0 && w.call.conn == conn
		if gone {
			delete(h.calls, w.call)
			h.bytes -= w.bytes
		}
		return gone
	})
}
