package view

import (
	"encoding/hex"
	"encoding/json"
	"fmt"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Limits on the work for one answer, whose every row may have to be read from disk. A client gets
// more by requesting the next page.
const (
	MaxRows       = 512    // rows in a page of the datastore
	MaxLines      = 256    // lines in a page of a statement
	MaxUnfinished = 10_000 // prepared transfers that InDoubt lists
	MaxScanned    = 4096   // rows examined for a page of the datastore
	MaxRawRows    = 16384  // rows that Rows returns: 2 MiB
	maxHashes     = 64     // state hashes that Check returns
)

// View answers queries about the applied state of one server.
type View struct {
	State  *ledger.State
	Server shard.ServerID
	Role   string
	Term   uint64 // as displayed to operators (see raftgroup.Elections)
	Commit uint64
	Index  SearchIndex // nil if this server has none
	// AgeMs returns how long the leader has known about a prepared transfer. It is nil on a
	// follower.
	AgeMs func(ledger.TransferID) int64
	// ScanBudget bounds the rows that one Scan reads. 0 selects the default.
	ScanBudget int
	// Sums caches the sums for past balances and periods. If it is nil, their scans read every row.
	Sums *SumCache
	// SumStore keeps the sums for trial balances. If it is nil, their scans read every row.
	SumStore SumStore
	// Statements caches the order of statements by effective date. If it is nil, each page reads
	// its whole period.
	Statements *StatementCache
	// Topology is the server's configuration.
	Topology *shard.Topology
	// Pending lists the servers that were added to the cluster and do not vote yet.
	Pending []int
	// Strong says that the query is answered linearizably.
	Strong bool
	// Unsettled says that the leader has not learned the outcomes of its prepared transfers,
	// because there were too many or the other shards did not answer in time.
	Unsettled bool
	// Visited is increased by a handler for each account that it checks against a filter.
	Visited int
}

// Encode returns an answer as the body of a reply. That is JSON, unless v is already encoded.
func Encode(v any) []byte {
	switch v := v.(type) {
	case encoded:
		return v
	case Page:
		return v.Body
	}
	body, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("view: marshal %T: %v", v, err))
	}
	return body
}

// Decode parses the JSON body of a request.
func Decode[T any](body []byte) (v T, err error) {
	err = json.Unmarshal(body, &v)
	return v, err
}

// Admin answers an AdminRequest about the state.
func (v *View) Admin(m *wire.AdminRequest) (any, error) {
	switch m.Kind {
	case wire.AdminDatastore:
		q, err := Decode[serverapi.DatastoreQuery](m.Body)
		if err != nil {
			return nil, err
		}
		return v.Datastore(&q)
	case wire.AdminExplain:
		q, err := Decode[serverapi.ExplainQuery](m.Body)
		if err != nil {
			return nil, err
		}
		id, err := ledger.ParseTransferID(q.ID)
		if err != nil {
			return nil, err
		}
		return Prefetching(WantTransfer, (*View).TransferByID)(v, query.ByID{ID: id})
	case wire.AdminInDoubt:
		return v.prefetching(v.wantPrepared, func(v *View) (any, error) { return v.InDoubt(), nil })
	case wire.AdminCheck:
		return AfterCount((*View).Check), nil
	}
	return nil, fmt.Errorf("server %s does not support requests of kind %q", v.Server, m.Kind)
}

func (v *View) applied() uint64 {
	applied, _ := v.State.Applied()
	return applied
}

func (v *View) freshness(strong bool) serverapi.Freshness {
	return serverapi.Freshness{Server: int(v.Server), Role: v.Role, Strong: strong, Term: v.Term, Applied: v.applied()}
}

// TransferByID is the query handler for Transfer.
func (v *View) TransferByID(m query.ByID) (any, error) {
	l := serverapi.Lookup{ShardTransfer: *v.Transfer(m.ID, v.Strong)}
	committed := l.State == ledger.Committed.String()
	if m.WithRefunds && committed && v.State.RefundCount(m.ID) == 0 {
		l.Refunds = v.refundsPage(m.ID, func(ledger.TransferID) []ledger.StoredRefund { return nil })
	}
	return encoded(l.Encode(m.Encoding)), nil
}

// Transfer returns what the shard has recorded under an id.
func (v *View) Transfer(id ledger.TransferID, strong bool) *serverapi.ShardTransfer {
	o, _ := v.State.Lookup(id)
	rows := v.State.RowsOf(id)
	var p serverapi.Payment
	if o.HasRecord {
		p = paymentOf(o.Operation())
		p.Hold = holdOf(v.State, o.Operation())
	}
	if o.State == ledger.Committed && o.Operation().AdjustsHold() {
		p.Parts = nil // clients would report them as paid
	}
	if len(rows) > 0 {
		p.Text = v.State.TextOf(&rows[0])
		p.Actor = actorOf(v.State, &rows[0])
		p.TextAt = int(v.State.TextAt(&rows[len(rows)-1]))
	}
	t := new(p.ShardTransfer())
	t.Shard, t.Cluster = int(v.State.Shard()), v.State.Shard().String()
	t.Up = true
	t.Freshness = v.freshness(strong)
	t.State, t.Reason = o.State.String(), reasonText(o.Reason)
	t.Entries = []serverapi.Entry{}
	if o.Moved() {
		t.State, t.Reason = serverapi.StateMoved, ""
	}
	if o.HasRecord {
		op, content := o.Operation(), ledger.TransferOf(&o.Record)
		t.UserData, t.Code = op.UserData(), content.Code
		t.RefundLegs = legNumbers(op)
		t.Conditions = serverapi.ConditionsOf(op)
		route, _ := v.State.Route(op)
		if op.IsCompanyRefund() {
			t.TextShard = int(route.TextShard())
		}
		for _, s := range route.Shards() {
			t.Participants = append(t.Participants, int(s))
		}
	}
	if o.Digest != (ledger.Digest{}) {
		t.Digest = hex.EncodeToString(o.Digest[:])
	}
	for i := range rows {
		t.Entries = append(t.Entries, entryAt(v.State, &rows[i]))
	}
	return t
}

// InDoubt lists the prepared transfers, up to MaxUnfinished.
func (v *View) InDoubt() *serverapi.ServerInDoubt {
	s, ids := v.State.Shard(), v.State.FirstPrepared(MaxUnfinished)
	d := &serverapi.ServerInDoubt{Server: int(v.Server), Shard: int(s), Leader: v.AgeMs != nil, Transfers: []serverapi.InDoubtTransfer{}, Total: v.State.PreparedCount()}
	for _, id := range ids {
		o, _ := v.State.Lookup(id)
		content := ledger.TransferOf(&o.Record)
		t := serverapi.InDoubtTransfer{
			ID: id.String(), Shard: int(s), Cluster: s.String(),
			From: content.Debit.String(), To: content.Credit.String(), Amount: content.Amount.String(), Currency: content.Currency.String(), Index: o.Index,
		}
		route, _ := v.State.Route(o.Operation())
		for _, p := range route.Shards() {
			t.Participants = append(t.Participants, int(p))
		}
		if v.AgeMs != nil {
			t.AgeMs = v.AgeMs(id)
		}
		d.Transfers = append(d.Transfers, t)
	}
	return d
}

// Check returns this server's serverapi.ServerCheck, the input to the check that money is
// conserved. The totals are as of the log entry count.At.
func (v *View) Check(count *ledger.Count) any {
	c := &serverapi.ServerCheck{
		Server: int(v.Server), Shard: int(v.State.Shard()), Up: true, Leader: v.AgeMs != nil,
		Term: v.Term, Applied: count.At.Index, Commit: v.Commit, Prepared: count.Prepared,
		Totals: totalsOf(count.Totals()), Negative: count.Negative,
		Hash: hashAt(count.At), Hashes: []serverapi.HashAt{}, Pending: v.Pending,
	}
	points := v.State.Hashes()
	for _, p := range points[max(0, len(points)-maxHashes):] {
		c.Hashes = append(c.Hashes, hashAt(p))
	}
	return c
}

// HashText formats a state hash for display.
func HashText(h uint64) string { return fmt.Sprintf("%016x", h) }

func hashAt(p ledger.HashPoint) serverapi.HashAt {
	return serverapi.HashAt{Index: p.Index, State: HashText(p.State), Chain: hex.EncodeToString(p.Chain[:])}
}

func totalsOf(totals []ledger.Total) []serverapi.Total {
	out := make([]serverapi.Total, len(totals))
	for i, t := range totals {
		out[i] = serverapi.Total{Currency: t.Currency.String(), Customers: t.Customers.String(), Bank: t.Bank.String()}
		if t.In != nil {
			out[i].In, out[i].Out = t.In.String(), t.Out.String()
		}
	}
	return out
}

// Audit converts a snapshot to this shard's subtotal of an audit.
func (v *View) Audit(n *ledger.Snapshot) *serverapi.ShardAudit {
	s := v.State.Shard()
	accounts := map[string]uint64{}
	for _, t := range n.Totals {
		accounts[t.Currency.String()] = n.AccountsByCurrency[t.Currency]
	}
	return &serverapi.ShardAudit{
		Shard: int(s), Cluster: s.String(), Server: int(v.Server),
		Accounts: n.Accounts, Totals: totalsOf(n.Totals), Unfinished: n.Unfinished, CutIndex: n.Cut.Index, CutRows: n.Cut.Rows,
		AccountsByCurrency: accounts, BookNs: v.State.BookNs(), InheritedRows: v.State.FirstOwnRow(),
	}
}

func reasonText(r ledger.Reason) string {
	if r == ledger.ReasonNone {
		return ""
	}
	return r.String()
}

// entrySource is a ledger.State or a ledger.Archive.
type entrySource interface {
	rowSource
	Inherited(position uint64) bool
	ShardAt(position uint64) shard.ID
}

// entryAt is like entryOf, but adds the actor. For a row from before the split that created this
// shard, it also adds the shard that wrote the row.
func entryAt(history entrySource, row *ledger.Row) serverapi.Entry {
	e := entryOf(row)
	e.Actor = actorOf(history, row)
	if history.Inherited(row.Position) {
		e.WrittenBy = history.ShardAt(row.Position).String()
	}
	return e
}

func entryOf(row *ledger.Row) serverapi.Entry {
	t := ledger.TransferOf(&row.Record)
	e := serverapi.Entry{
		Row: row.Position, Index: row.Index, Position: row.Item, Term: raftgroup.Elections(row.Term), Kind: row.Kind.String(),
		ID: t.ID.String(), From: t.Debit.String(), To: t.Credit.String(), Amount: t.Amount.String(),
		TimeNs: row.TimeNs, CommitNs: row.CommitNs, Epoch: row.Epoch, Later: row.Continuation, Outcome: "aborted", Reason: reasonText(row.Reason),
	}
	switch {
	case row.Kind == ledger.RowMoved || row.Kind == ledger.RowTombstone && row.Reason == ledger.ReasonMoved:
		e.Outcome, e.Reason = serverapi.StateMoved, ""
	case row.Kind == ledger.RowPrepare && row.State == ledger.Prepared:
		e.Outcome = "yes"
	case row.Kind == ledger.RowPrepare:
		e.Outcome = "no"
	case row.State == ledger.Committed:
		e.Outcome = "committed"
	}
	e.Currency = t.Currency.String()
	e.EffectiveDate = api.DateOf(t.Terms.Day)
	e.Overdraw = t.Terms.Overdraw
	e.Forced = t.Terms.Force
	switch {
	case t.Kind == ledger.KindText:
		e.ID, e.From, e.To, e.Amount, e.Currency = "", "", "", "", ""
		e.Text = ledger.Operation{ledger.Record{}, row.Record}.Text()
	case t.Kind == ledger.KindPermanentText:
		e = serverapi.Entry{
			Row: e.Row, Index: e.Index, Position: e.Position, Term: e.Term, Kind: e.Kind,
			TimeNs: e.TimeNs, Epoch: e.Epoch, Later: e.Later, Outcome: e.Outcome,
			Text: ledger.Operation{row.Record}.PermanentText(),
		}
	case t.Kind == ledger.KindCondition:
		e.ID, e.From, e.To, e.Amount, e.Currency = "", "", "", "", ""
		e.Text = "has a condition on account " + t.Debit.String()
	case t.Kind == ledger.KindHoldLink:
		e.ID, e.From, e.To, e.Amount, e.Currency = "", "", "", "", ""
		e.Text = "captures hold " + t.ID.String()
	case row.Record.IsRefundLink():
		e.ID, e.From, e.To, e.Amount, e.Currency = "", "", "", "", ""
		e.RefundOf = t.ID.String()
	case row.Kind == ledger.RowSplit || row.Kind == ledger.RowHandover:
		parent, child, _ := row.Split()
		e.ID, e.Amount, e.Currency = "", "", ""
		e.From, e.To = parent.String(), child.String()
	case row.Kind == ledger.RowAdjust && t.Kind == ledger.KindDecrease:
		e.Amount = "-" + row.Available.String()
	case row.Kind == ledger.RowGenesis:
		e.ID, e.To = "", "all"
	case row.Kind == ledger.RowAncestor:
		e.ID, e.From, e.To, e.Amount = "", "", "", ""
		e.Text = fmt.Sprintf("%d rows of C%d are from bank %x", t.UserData, t.Code+1, t.ID[:])
	case row.Kind == ledger.RowChart:
		describeChartRow(&e, ledger.ChartEntryOf(ledger.Operation{row.Record}))
	case row.Kind == ledger.RowName:
		e.ID, e.From, e.Amount = "", "", ""
	case row.Kind == ledger.RowOpen || row.Kind == ledger.RowSet:
		e.ID, e.From = "", ""
	case row.Kind == ledger.RowTombstone || row.Kind == ledger.RowErase:
		e.From, e.To, e.Amount = "", "", ""
	}
	return e
}
