package sessiontest

import (
	"cmp"
	"slices"
	"strconv"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Bank is all the servers of a topology.
type Bank struct {
	// StepNs is how far a shard's clock advances with each entry.
	StepNs int64
	// NowNs, if not 0, is the time of all new entries instead.
	NowNs int64
	// ScanBudget is that of view.View.
	ScanBudget int
	// Search has the search indexes of the shards. Without one, a shard refuses searches.
	Search   map[shard.ID]view.SearchIndex
	Topology *shard.Topology
	Keys     *txn.KeyRing
	// Leaders says which server of a shard leads; 0: none.
	Leaders map[shard.ID]shard.ServerID
	// Status, if not 0, is what every server of the shard answers.
	Status map[shard.ID]wire.Status
	// LearnersDown keeps a planned split from happening.
	LearnersDown bool
	states       map[shard.ID]*ledger.State
	logs         map[shard.ID][]entry
	statements   map[shard.ServerID]*view.StatementCache
	sums         map[*ledger.State]*view.SumCache
	plans        uint32  // the last number of a plan that Split has used
	served       *served // set by Serve
}

// entry is an entry of a shard's log. It applies itself to a state.
type entry func(st *ledger.State, index uint64)

// New returns a bank whose shards are open and led by their first servers.
func New(t *shard.Topology) *Bank {
	b := &Bank{
		Topology:   t,
		Keys:       &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}},
		Leaders:    map[shard.ID]shard.ServerID{},
		Status:     map[shard.ID]wire.Status{},
		states:     map[shard.ID]*ledger.State{},
		logs:       map[shard.ID][]entry{},
		statements: map[shard.ServerID]*view.StatementCache{},
		sums:       map[*ledger.State]*view.SumCache{},
	}
	for i := range t.Clusters {
		c := &t.Clusters[i]
		b.Leaders[c.Shard] = c.Servers[0].ID
		b.states[c.Shard] = ledger.New(c.Shard)
		b.apply(c.Shard, ledger.Command{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{
			Bank: b.Keys.Bank, Shard: c.Shard, Map: t.Map(), Members: []uint64{uint64(c.Servers[0].ID)<<32 | 1},
			OpeningBalance: t.OpeningBalance, Currency: t.Currency, BankAccounts: len(t.BankNames()),
		}})
	}
	return b
}

// State returns a shard's ledger.
func (b *Bank) State(s shard.ID) *ledger.State { return b.states[s] }

// Prepared returns how many transfers are prepared and not finished, over all shards.
func (b *Bank) Prepared() int {
	n := 0
	for i := range b.Topology.Clusters {
		n += b.states[b.Topology.Clusters[i].Shard].PreparedCount()
	}
	return n
}

// Total returns whether the shards hold together what was opened.
func (b *Bank) Total() (total, expected string) {
	sum := b.states[b.Topology.Clusters[0].Shard].Total()
	for i := 1; i < len(b.Topology.Clusters); i++ {
		sum.Add(sum, b.states[b.Topology.Clusters[i].Shard].Total())
	}
	return sum.String(), b.Topology.Total().String()
}

// entryTime is the clock of every leader: 2023-11-14 at 22:13 UTC.
const entryTime = 1_700_000_000 * 1e9

func (b *Bank) apply(s shard.ID, c ledger.Command) (results []ledger.Result) {
	index, _ := b.states[s].Applied()
	c.Version, c.Records = b.states[s].Version(), slices.Clone(c.Records)
	e := &ledger.Entry{Proposer: 1, Seq: index, TimeNs: cmp.Or(b.NowNs, entryTime+int64(index)*b.StepNs), Commands: []ledger.Command{c}}
	b.log(s, func(st *ledger.State, index uint64) { results = st.Apply(index, 1, e) })
	return results
}

// log applies an entry to a shard, and keeps it for the shard's children.
func (b *Bank) log(s shard.ID, e entry) {
	index, _ := b.states[s].Applied()
	e(b.states[s], index+1)
	b.logs[s] = append(b.logs[s], e)
}

// sign certifies votes under a shard's present table.
func (b *Bank) sign(s shard.ID, votes ...txn.Vote) txn.Block {
	for i := range votes { // a transfer that committed on one shard has two participants only after a split
		if o, _ := b.states[s].Lookup(votes[i].ID); votes[i].Fact == ledger.FactCommitted && o.VotePos == o.FinalPos && b.states[s].Version() > shard.FirstVersion {
			votes[i].TimeNs = o.DateNs
		}
	}
	return b.Keys.SignAt(s, b.states[s].Version(), txn.Stamp{}, votes)
}

// Handle answers one message to one server.
func (b *Bank) Handle(to shard.ServerID, m wire.Message) *wire.Reply {
	_, cluster, ok := b.Topology.Server(to)
	if !ok {
		panic("sessiontest: no such server")
	}
	s := cluster.Shard
	h := wire.HeaderOf(m)
	reply := &wire.Reply{Request: h.Request, Status: wire.StatusOK}
	if st := b.Status[s]; st != 0 {
		reply.Status, reply.Text = st, "as told"
		return reply
	}
	if q, isAdmin := m.(*wire.AdminRequest); isAdmin {
		if h.Placement < b.states[s].Version() {
			reply.Table = b.table(s)
		}
		b.admin(to, s, q, reply)
		return reply
	}
	stale := false
	switch q := m.(type) {
	case *wire.BalanceRequest:
		stale = !q.Strong
	case *wire.QueryRequest:
		stale = !q.Strong
	}
	if b.Leaders[s] != to && !stale {
		reply.Status, reply.Leader = wire.StatusNotLeader, b.Leaders[s]
		return reply
	}
	if b.otherVersion(s, m) {
		reply.Status, reply.Table = wire.StatusWrongShard, b.table(s)
		return reply
	}
	b.serve(to, s, m, reply)
	return reply
}

// withItem adds an item behind those of ascending runs.
func withItem(runs []wire.Run, item uint32) []wire.Run {
	if n := len(runs); n > 0 && runs[n-1].First+runs[n-1].Count == item {
		runs[n-1].Count++
		return runs
	}
	return append(runs, wire.Run{First: item, Count: 1})
}

func (b *Bank) serve(to shard.ServerID, s shard.ID, m wire.Message, reply *wire.Reply) {
	switch m := m.(type) {
	case *wire.TransferRequest:
		for i, rest := 0, m.Records; len(rest) > 0; i++ {
			op, others := ledger.First(rest)
			rest = others
			res := b.settledApply(s, ledger.Command{Kind: ledger.CmdTransfer, Records: op})
			b.Keys.CompareText(b.states[s], op, &res, res.TimeNs != 0)
			reply.SetCommitNs(b.states[s].BookNs()) // all entries have the same time
			if res.Code == ledger.ResultState && res.State == ledger.Committed && res.TimeNs == 0 && !op.PlacesHold() && !op.AdjustsHold() && !op.AwaitsAmount() {
				reply.Committed = withItem(reply.Committed, uint32(i))
			} else {
				reply.Results = append(reply.Results, result(uint32(i), res))
			}
		}
	case *wire.PrepareRequest:
		var votes []txn.Vote
		for i, rest := 0, m.Records; len(rest) > 0; i++ {
			op, others := ledger.First(rest)
			rest = others
			c := ledger.Command{Kind: ledger.CmdPrepare, Records: op, Digests: m.Digests[i : i+1]}
			res := b.settledApply(s, c)
			b.Keys.CompareText(b.states[s], op, &res, res.TimeNs != 0)
			if res.Code == ledger.ResultState && res.State == ledger.Prepared && res.TimeNs == 0 {
				reply.Voted = withItem(reply.Voted, uint32(i))
			} else {
				reply.Results = append(reply.Results, result(uint32(i), res))
			}
			votes = append(votes, vote(op.ID(), m.Digests[i], res))
		}
		reply.Blocks = append(reply.Blocks, b.sign(s, votes...))
	case *wire.InquireRequest:
		var votes []txn.Vote
		for i := range m.Items {
			q := &m.Items[i]
			p := ledger.Poison{ID: q.ID, Digest: q.Digest, Reason: m.Reason}
			res := b.apply(s, ledger.Command{Kind: ledger.CmdPoison, Poisons: []ledger.Poison{p}})[0]
			reply.Results = append(reply.Results, result(uint32(i), res))
			if op, _ := b.states[s].StoredText(q.ID); op != nil {
				res.TextHash = b.Keys.TextHash(op)
			}
			votes = append(votes, vote(q.ID, q.Digest, res))
		}
		reply.Blocks = append(reply.Blocks, b.sign(s, votes...))
	case *wire.FinishRequest:
		b.finish(s, m.Blocks)
	case *wire.AuditRequest:
		b.audit(to, s, m, reply)
	case *wire.StatusRequest:
		reply.SetLevel(b.states[s].Marks().Level)
		for i, id := range m.IDs {
			o, _ := b.states[s].Lookup(id) // like an older server, it also reports a lookup's unknown ids
			reply.Results = append(reply.Results, wire.Result{
				Item: uint32(i), State: o.State, Reason: o.Reason, Account: o.Account, Available: o.Available,
				TimeNs: o.DateNs, Content: wire.ContentOf(&o),
			})
		}
	case *wire.ChangeRequest:
		for i, change := range m.Changes {
			res := b.apply(s, ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{change}})[0]
			reply.Results = append(reply.Results, result(uint32(i), res))
		}
	case *wire.CancelRequest:
		for i, id := range m.IDs {
			res := b.apply(s, ledger.Command{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{id}})[0]
			reply.Results = append(reply.Results, result(uint32(i), res))
		}
	case *wire.TableRequest:
		b.takeTable(s, m, reply)
	case *wire.BalanceRequest:
		b.balances(to, s, m, reply)
	case *wire.QueryRequest:
		b.query(to, s, m, reply)
	default:
		panic("sessiontest: no request")
	}
}

// audit serves a step of an audit. Nothing is withheld here: the ledger is told, but replies go on.
func (b *Bank) audit(to shard.ServerID, s shard.ID, m *wire.AuditRequest, reply *wire.Reply) {
	st := b.states[s]
	kinds := map[wire.AuditStep]ledger.CommandKind{
		wire.AuditAllocate: ledger.CmdAllocate, wire.AuditBarrier: ledger.CmdBarrier,
		wire.AuditRelease: ledger.CmdRelease, wire.AuditVoid: ledger.CmdVoid,
	}
	cut, known := st.Cut(m.Number)
	res := ledger.Result{Code: ledger.ResultVoid, Epoch: m.Number}
	switch {
	case m.Step == wire.AuditAllocate && st.Withholding() != 0:
		res.Code = ledger.ResultDefer
	case kinds[m.Step] != 0:
		res = b.apply(s, ledger.Command{Kind: kinds[m.Step], Numbers: []uint32{m.Number}})[0]
		if res.Code == ledger.ResultAllocated {
			reply.Blocks = append(reply.Blocks, b.sign(s, txn.Vote{Fact: ledger.FactNumber, Epoch: res.Epoch}))
		}
	case m.Number > st.Epoch():
		res.Code = ledger.ResultNoEffect
	case known && m.Step == wire.AuditCollect:
		b.settleAll(s, st.PreparedBefore(m.Number))
		n, _ := st.Snapshot(m.Number)
		reply.Body = view.Encode(b.view(to, s).Audit(&n))
		res.Code = ledger.ResultReleased
	case known && cut.Stage == ledger.StageWithholding:
		res.Code = ledger.ResultWithholding
	case known && cut.Stage == ledger.StageReleased:
		res.Code = ledger.ResultReleased
	}
	reply.Results = append(reply.Results, result(0, res))
}

// Void ends a shard's withholding, as a leader without patience does.
func (b *Bank) Void(s shard.ID) {
	b.apply(s, ledger.Command{Kind: ledger.CmdVoid, Numbers: []uint32{b.states[s].Withholding()}})
}

// settledApply applies a command with one item, and once more if it was deferred.
func (b *Bank) settledApply(s shard.ID, c ledger.Command) ledger.Result {
	res := b.apply(s, c)[0]
	if res.Code == ledger.ResultDefer {
		c.Settled = res.Account
		res = b.apply(s, c)[0]
	}
	return res
}

func (b *Bank) balances(to shard.ServerID, s shard.ID, m *wire.BalanceRequest, reply *wire.Reply) {
	reply.Term = 1
	reply.Applied, _ = b.states[s].Applied()
	if b.Leaders[s] == to {
		reply.Role = 2
	}
	for _, id := range m.Accounts {
		if m.Strong {
			b.settle(s, id)
		}
		a, ok := b.states[s].Account(id)
		if a.Capped {
			reply.Body = wire.AppendCap(reply.Body, len(reply.Balances), b.states[s].CapOf(id))
		}
		reply.Balances = append(reply.Balances, wire.Balance{
			Account: id, Exists: ok, Currency: a.Currency, State: a.State, Version: a.Version, Sums: a.Sums, CreditLine: a.CreditLine,
		})
	}
}

// finish applies what verified certificates decide, as a participant would.
func (b *Bank) finish(s shard.ID, blocks []txn.Block) {
	p := txn.NewParticipant(txn.ParticipantOptions{
		Shard: s, Term: 1, Keys: b.Keys, State: b.states[s], Timing: txn.DefaultTiming,
		Placement: txn.Placement{Version: b.states[s].Version()},
	})
	p.Facts(blocks)
	e := p.Take()
	if len(e.Finishes) > 0 {
		b.apply(s, ledger.Command{Kind: ledger.CmdFinish, Finishes: e.Finishes})
	}
	if len(e.Votes) > 0 {
		b.apply(s, ledger.Command{Kind: ledger.CmdFinishVotes, Votes: e.Votes})
	}
}

// settle finishes, before a strong read, what is pending on an account and committed by all votes.
func (b *Bank) settle(s shard.ID, a shard.Account) { b.settleAll(s, b.states[s].PreparedOn(a)) }

func (b *Bank) settleAll(s shard.ID, ids []ledger.TransferID) {
	if len(ids) > 0 {
		b.Spread() // shards exchange tables when they inquire
	}
	for _, id := range ids {
		o, _ := b.states[s].Lookup(id)
		route, _ := b.states[s].Route(o.Operation())
		var blocks []txn.Block
		for _, other := range route.Shards() {
			held, _ := b.states[other].Lookup(id)
			v := txn.Vote{ID: id, Digest: o.Digest, Epoch: max(held.VoteEpoch, held.CommitEpoch), TimeNs: held.CertifiedNs()}
			if op, _ := b.states[other].StoredText(id); op != nil {
				v.TextHash = b.Keys.TextHash(op)
			}
			switch {
			case held.Digest != o.Digest || held.State == ledger.None:
				continue
			case held.State == ledger.Aborted:
				v.Fact = ledger.FactAborted
			default:
				v.Fact = ledger.FactYes
			}
			blocks = append(blocks, b.sign(other, v))
		}
		b.finish(s, blocks)
	}
}

// Recover does what the participants' leaders do for a silent client: every shard asks the others,
// with poison, about what it has prepared, and finishes it.
func (b *Bank) Recover() {
	b.Spread()
	for i := range b.Topology.Clusters {
		s := b.Topology.Clusters[i].Shard
		for _, id := range b.states[s].Prepared() {
			o, _ := b.states[s].Lookup(id)
			route, _ := b.states[s].Route(o.Operation())
			var blocks []txn.Block
			for _, other := range route.Shards() {
				if other == s {
					continue
				}
				c := ledger.Command{Kind: ledger.CmdPoison, Poisons: []ledger.Poison{{
					ID: id, Digest: o.Digest, Reason: ledger.ReasonTimedOut,
				}}}
				blocks = append(blocks, b.sign(other, vote(id, o.Digest, b.apply(other, c)[0])))
			}
			b.finish(s, blocks)
		}
	}
}

// view answers questions from a shard's state.
func (b *Bank) view(to shard.ServerID, s shard.ID) *view.View {
	v := &view.View{State: b.states[s], Server: to, Role: "follower", Term: 1, Index: b.Search[s]}
	v.Commit, _ = b.states[s].Applied()
	if b.statements[to] == nil {
		b.statements[to] = new(view.StatementCache)
	}
	v.Statements = b.statements[to]
	if b.Leaders[s] == to {
		v.Role, v.AgeMs = "leader", func(ledger.TransferID) int64 { return 0 }
	}
	return v
}

func (b *Bank) admin(to shard.ServerID, s shard.ID, m *wire.AdminRequest, reply *wire.Reply) {
	v := b.view(to, s)
	if m.Kind == wire.AdminStatus {
		reply.Body = view.Encode(serverapi.ServerStatus{Server: int(to), Shard: int(s), Role: v.Role, Term: 1, Applied: v.Commit, Commit: v.Commit, Up: true,
			Split: b.splitStatus(s)})
		return
	}
	if m.Kind == wire.AdminGrow && b.Leaders[s] != to {
		reply.Status, reply.Leader = wire.StatusNotLeader, b.Leaders[s]
		return
	}
	if m.Kind == wire.AdminGrow {
		b.grow(s, m, reply)
		return
	}
	body, err := v.Admin(m)
	answer(reply)(counted(v, body), err)
}

// counted gives an answer the sum of all accounts, if it waits for that.
func counted(v *view.View, body any) any {
	if after, ok := body.(view.AfterCount); ok {
		return after(v, v.State.Count())
	}
	return body
}

// answer puts what was answered into a reply.
func answer(reply *wire.Reply) func(v any, err error) {
	return func(v any, err error) {
		if err != nil {
			reply.Status, reply.Text = wire.StatusBadRequest, err.Error()
			return
		}
		reply.Body = view.Encode(v)
	}
}

// pageLines is what a page of a statement has at most.
const pageLines = 4

// query answers a question about the history.
func (b *Bank) query(to shard.ServerID, s shard.ID, m *wire.QueryRequest, reply *wire.Reply) {
	if m.Kind == query.Statement.Number || m.Kind == query.Period.Number {
		if m.Strong && m.Cursor == "" {
			b.settle(s, m.Account)
		}
		if m.Limit == 0 || m.Limit > pageLines {
			m.Limit = pageLines
		}
	}
	if m.Kind == query.Refunds.Number {
		b.settleAll(s, b.states[s].PreparedAbout(m.ID))
	}
	if atNs, err := query.Chart.Args(m).At.Ns(); err == nil && m.Kind == query.Chart.Number { // as a leader does, if its clock has passed that time
		b.settleAll(s, b.states[s].Prepared())
		if now := b.NowNs; !b.states[s].Final(atNs) && (now == 0 || atNs <= now) {
			b.NowNs = max(now, atNs+1)
			b.apply(s, ledger.Command{Kind: ledger.CmdChange})
			if now == 0 {
				b.NowNs = 0
			}
		}
	}
	if m.Kind == query.Decimals.Number {
		recorded, confirmed := b.states[s].Decimals()
		answer(reply)(serverapi.Decimals{Confirmed: confirmed, Recorded: shard.DigitsByCode(recorded)}, nil)
		return
	}
	if m.Kind == query.Rows.Number {
		first, _ := strconv.ParseUint(m.Cursor, 10, 64)
		reply.Body = b.states[s].RawRows(first, int(m.Limit))
		return
	}
	v := b.view(to, s)
	if b.ScanBudget != 0 {
		v.ScanBudget = b.ScanBudget
	}
	v.Sums = cmp.Or(b.sums[v.State], new(view.SumCache))
	b.sums[v.State] = v.Sums
	body, err := replica.HandleQuery(v, m)
	body = counted(v, body)
	if scan, ok := body.(*view.Scan); ok && err == nil {
		scan.Run(v.State.Archive())
		body, err = scan.Answer(v)
	}
	answer(reply)(body, err)
}

func result(item uint32, r ledger.Result) wire.Result {
	return wire.Result{
		Item: item, Code: r.Code, State: r.State, Reason: r.Reason, Account: r.Account, Available: r.Available,
		Epoch: r.Epoch, Index: r.Index, Row: r.Row, TimeNs: r.TimeNs,
	}
}

func vote(id ledger.TransferID, d ledger.Digest, r ledger.Result) txn.Vote {
	v := txn.Vote{ID: id, Digest: d, Reason: r.Reason, Epoch: r.Epoch}
	if r.Timed {
		v.TimeNs, v.TextHash = r.DateNs, r.TextHash
	}
	switch {
	case r.Code == ledger.ResultConflict:
		v.Fact, v.Reason = ledger.FactAborted, ledger.ReasonIDConflict
	case r.State == ledger.Prepared:
		v.Fact = ledger.FactYes
	case r.State == ledger.Committed:
		v.Fact = ledger.FactCommitted
	case r.State == ledger.Aborted:
		v.Fact = ledger.FactAborted
	}
	return v
}
