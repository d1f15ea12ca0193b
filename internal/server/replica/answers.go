package replica

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// call names a request of a caller. The zero call stands for work that the replica does for itself.
type call struct {
	server  uint32 // asking server; 0: a client
	conn    uint64
	request uint64
}

// answers gathers the results of one turn into one reply per request.
type answers struct {
	open   map[call]*answer
	order  []call
	closed map[uint64]bool // connections closed since the last flush
}

// answer is a reply in the making, and a refusal of the items that are then still open.
type answer struct {
	reply, refusal *wire.Reply   // nil: none
	earlier        []*wire.Reply // of a TRANSFER: replies with other commit times
	groups         []voteGroup
	audit          bool // about an audit's course alone: never withheld
}

// voteGroup are votes that share a participant set and hence a MAC.
type voteGroup struct {
	parts []shard.ID
	votes []txn.Vote
	entry ledger.EntryID // the newest entry that one of the votes names
}

// groupsSearched bounds the search for a vote's group: a request that names thousands of participant sets must
// not cost their square. A set beyond it may get a second block, which is as good.
const groupsSearched = 64

func (a *answers) init() { a.open, a.closed = map[call]*answer{}, map[uint64]bool{} }

func (a *answers) get(c call) *answer {
	ans := a.open[c]
	if ans == nil {
		ans = &answer{}
		a.open[c] = ans
		a.order = append(a.order, c)
	}
	return ans
}

// ok returns the reply that carries results.
func (a *answers) ok(c call) *wire.Reply {
	ans := a.get(c)
	if ans.reply == nil {
		ans.reply = &wire.Reply{Request: c.request, Status: wire.StatusOK}
	}
	return ans.reply
}

// status answers all items of a request that are still open. LOST leaves most open and must not be hidden by a sure refusal.
func (a *answers) status(c call, s wire.Status, text string) {
	if c == (call{}) {
		return
	}
	if ans := a.get(c); ans.refusal == nil || s == wire.StatusLost {
		ans.refusal = &wire.Reply{Request: c.request, Status: s, Text: text}
	}
}

func (a *answers) result(c call, item uint32, res *ledger.Result) {
	r := a.ok(c)
	r.Results = append(r.Results, wireResult(item, res))
}

// date returns the reply for items of a TRANSFER with a commit time. A reply has one such time, so
// a different one begins another reply. Only retries and deferrals cause that.
func (a *answers) date(c call, commitNs int64) *wire.Reply {
	ans := a.get(c)
	if r := ans.reply; r != nil && r.CommitNs() == commitNs {
		return r
	} else if r != nil && (r.CommitNs() != 0 || len(r.Committed) > 0 || slices.ContainsFunc(r.Results, takesCommitTime)) {
		r.Committed = joined(r.Committed)
		ans.earlier, ans.reply = append(ans.earlier, r), nil
	}
	r := a.ok(c)
	r.SetCommitNs(commitNs)
	return r
}

// takesCommitTime reports whether a result has the commit time of its reply, even if that is 0.
func takesCommitTime(r wire.Result) bool { return r.State == ledger.Committed && r.TimeNs == 0 }

// committed answers an item: it committed.
func (a *answers) committed(c call, item uint32, commitNs int64) {
	r := a.date(c, commitNs)
	r.Committed = withItem(r.Committed, item)
}

// voted answers an item of a PREPARE with YES; the vote comes by vote.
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

// joined sorts runs and makes one of those that touch: what was deferred may come late.
func joined(runs []wire.Run) []wire.Run {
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

// vote adds a certified fact. Votes with the same participants share a block.
func (a *answers) vote(c call, parts []shard.ID, v txn.Vote, entry ledger.EntryID) {
	ans := a.get(c)
	for i := len(ans.groups) - 1; i >= max(0, len(ans.groups)-groupsSearched); i-- {
		if g := &ans.groups[i]; slices.Equal(g.parts, parts) {
			g.votes = append(g.votes, v)
			if entry.Index > g.entry.Index {
				g.entry = entry
			}
			return
		}
	}
	ans.groups = append(ans.groups, voteGroup{parts: slices.Clone(parts), votes: []txn.Vote{v}, entry: entry})
}

// flushAnswers signs and sends what the turn gathered.
func (r *Replica) flushAnswers() {
	a := &r.answers
	if r.state.Withholding() == 0 {
		r.release()
	}
	for _, c := range a.order {
		ans := a.open[c]
		delete(a.open, c)
		if c.server == 0 && a.closed[c.conn] {
			continue
		}
		if ans.reply != nil {
			ans.reply.Committed, ans.reply.Voted = joined(ans.reply.Committed), joined(ans.reply.Voted)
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

func (r *Replica) reply(c call, m *wire.Reply) {
	m.Leader = r.Group.Leader()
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

// withheld are the replies that may not leave before the shard's withholding for an audit ends, in their order.
type withheld struct {
	replies []withheldReply
	calls   map[call]bool
	bytes   int
	voided  uint32 // number of the audit that was given up because of the bytes
}

type withheldReply struct {
	call  call
	reply *wire.Reply
	bytes int
}

// withheldSize is about what it takes to keep a reply, beside what it says.
const withheldSize = 272

// tells reports whether a reply could depend on an entry: a refusal and a FINISH's "taken" do not.
func tells(m *wire.Reply) bool {
	return len(m.Committed)+len(m.Voted)+len(m.Results)+len(m.Blocks)+len(m.Balances)+len(m.Body) > 0
}

// withhold keeps a reply while the shard withholds. A refusal of a request of which something is withheld waits behind it: it speaks of
// the items that are then still open.
func (r *Replica) withhold(c call, m *wire.Reply) bool {
	h, number := &r.withheld, r.state.Withholding()
	if number == 0 || !tells(m) && !h.calls[c] {
		return false
	}
	if h.calls == nil {
		h.calls = map[call]bool{}
	}
	w := withheldReply{call: c, reply: m, bytes: withheldSize + len(wire.Append(nil, m))}
	h.calls[c], h.replies, h.bytes = true, append(h.replies, w), h.bytes+w.bytes
	r.Group.Counters["audit_withheld"]++
	if h.bytes > r.options.Limits.WithheldBytes && r.lead.part != nil && h.voided != number {
		h.voided = number
		r.giveUpAudit(number)
	}
	return true
}

// release sends what was withheld.
func (r *Replica) release() {
	for _, w := range r.withheld.replies {
		r.reply(w.call, w.reply)
	}
	r.withheld = withheld{}
}

// close drops what a client that has gone waited for.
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
