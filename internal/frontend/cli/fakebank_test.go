package cli

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// fakeBank is an in-memory bank with the default topology. Its transfers apply immediately, and
// report a fixed latency.
type fakeBank struct {
	backend
	replaced int             // calls of Replace
	attempts map[uint64]bool // the attempt numbers of those calls
	topology *shard.Topology
	// scenario is "" for a healthy bank. The others are "down", "minority", "waiting", "upgrade",
	// "unknown", "busy", "violation", "deaf" (id lookups fail), "empty" (no id is found), "stale"
	// (reads return the opening balance) and "foreign" (reads include an extra credit).
	scenario string

	mu       sync.Mutex // guards the fields below, except gate
	balances map[client.Account]uint64
	credited map[client.Account]uint64 // since the opening
	debited  map[client.Account]uint64
	seen     map[client.ID]client.Result
	inFlight int
	peak     int
	sent     []client.Transfer
	gate     func(client.Transfer) // called outside the lock before a transfer; may be nil
}

func (f *fakeBank) Topology() *shard.Topology { return f.topology }

func newFakeBank(scenario string) *fakeBank {
	return &fakeBank{topology: shard.DefaultTopology(), scenario: scenario,
		attempts: map[uint64]bool{}, balances: map[client.Account]uint64{}, credited: map[client.Account]uint64{}, debited: map[client.Account]uint64{}, seen: map[client.ID]client.Result{}}
}

func (b *fakeBank) Close() error { return nil }

// DecimalPlaces knows the standard currencies.
func (b *fakeBank) DecimalPlaces(_ context.Context, code client.Currency) (int, error) {
	digits, _ := code.Digits()
	return digits, nil
}

// FindAll resolves only account numbers.
func (b *fakeBank) FindAll(_ context.Context, texts ...string) (found []client.Account, err error) {
	for _, text := range texts {
		a, err := client.ParseAccount(text)
		if err != nil {
			return nil, &client.Error{Code: client.CodeRefused, Reason: client.ReasonNoAccount, Message: "there is no account " + text}
		}
		found = append(found, a)
	}
	return found, nil
}

func (b *fakeBank) Names(_ context.Context, accounts ...client.Account) map[client.Account]string {
	names := map[client.Account]string{}
	for _, a := range accounts {
		names[a] = a.String()
	}
	return names
}

func (b *fakeBank) CurrencyOf(context.Context, ...client.Account) (client.Currency, error) {
	return "", nil
}

func (b *fakeBank) balance(a client.Account) uint64 {
	if n, ok := b.balances[a]; ok {
		return n
	}
	return b.topology.OpeningBalance
}

func (b *fakeBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	if t.ID.IsZero() {
		t.ID = client.NewID()
	}
	b.mu.Lock()
	b.inFlight++
	b.peak = max(b.peak, b.inFlight)
	b.mu.Unlock()
	if b.gate != nil {
		b.gate(t)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.inFlight--
	b.sent = append(b.sent, t)
	if r, ok := b.seen[t.ID]; ok {
		r.Already = fakePast
		return r, nil
	}
	r := b.apply(t)
	b.seen[t.ID] = r
	return r, nil
}

func (b *fakeBank) TransferBatch(ctx context.Context, ts []client.Transfer) (rs []client.Result, err error) {
	for _, t := range ts {
		r, failed := b.Transfer(ctx, t)
		rs, err = append(rs, r), cmp.Or(err, failed)
	}
	return rs, err
}

func (b *fakeBank) Verify(string) (client.Holder, error) {
	return client.Holder{}, client.ErrUnauthorised
}

func (b *fakeBank) EventsOf(_ context.Context, q client.EventQuery) (client.Events, error) {
	after := q.After
	return client.Events{Next: after}, nil
}

// fakePast is the time that the fake bank reports for earlier outcomes.
var fakePast = time.Date(2026, 5, 3, 16, 3, 7, 0, time.UTC)

func (b *fakeBank) LookUp(_ context.Context, ts []client.Transfer) ([]client.Known, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scenario == "down" || b.scenario == "deaf" {
		return nil, noServer(1)
	}
	known := make([]client.Known, len(ts))
	for i, t := range ts {
		r, seen := b.seen[t.ID]
		r.Already = fakePast
		switch {
		case !seen || r.Outcome != client.Committed && r.Outcome != client.Aborted:
		case !reflect.DeepEqual(r.Transfer, t):
			known[i].Other = &r
		default:
			known[i].Result = r
		}
	}
	return known, nil
}

func (b *fakeBank) apply(t client.Transfer) client.Result {
	r := client.Result{Transfer: t, Kind: client.Intra, Outcome: client.Committed, Latency: 1500 * time.Microsecond}
	from, _ := b.topology.ShardOf(shard.Account(t.From))
	to, _ := b.topology.ShardOf(shard.Account(t.To))
	if from != to {
		r.Kind = client.Cross
		r.Latency *= 2
	}
	r.Steps = []client.Step{
		{At: 0, Actor: "client", Text: "-> server 1, leader of " + from.String()},
		{At: 1400 * time.Microsecond, Actor: from.String(), Text: "index 3"},
	}
	switch b.scenario {
	case "down":
		e := noServer(int(from))
		r.Outcome, r.Shard, r.Steps, r.Detail, r.Hint = client.Unavailable, int(from), nil, e.Message, e.Hint
		r.Cause = e.Cause
		return r
	case "unknown":
		r.Outcome, r.Shard, r.Detail = client.Unknown, int(from), "no answer within 3 s"
		return r
	}
	if have := b.balance(t.From); have < t.Amount.Lo || t.Amount.Hi > 0 {
		r.Outcome, r.Reason = client.Aborted, client.ReasonInsufficientFunds
		r.Account, r.Available = t.From, client.Units(have)
		step := client.Step{At: r.Latency, Actor: from.String(), Kind: client.StepVotedNo, Text: "voted NO: insufficient_funds"}
		if r.Kind == client.Intra {
			step.Kind, step.Text = client.StepRefused, "refused: insufficient_funds"
		}
		r.Steps = append(r.Steps, step)
		return r
	}
	b.balances[t.From] = b.balance(t.From) - t.Amount.Lo
	b.balances[t.To] = b.balance(t.To) + t.Amount.Lo
	b.debited[t.From] += t.Amount.Lo
	b.credited[t.To] += t.Amount.Lo
	return r
}

func (b *fakeBank) Balance(_ context.Context, a client.Account) (client.AccountBalance, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	in, out := b.topology.OpeningBalance+b.credited[a], b.debited[a]
	switch b.scenario {
	case "down":
		return client.AccountBalance{}, noServer(1)
	case "stale":
		in, out = b.topology.OpeningBalance, 0
	case "foreign":
		in++
		b.credited[a]++
	}
	return client.AccountBalance{Account: a, Exists: true, Server: 1, Role: "leader", Term: 2, Applied: 1207,
		Available: client.Units(b.balance(a)), In: client.Units(in), Out: client.Units(out)}, nil
}

func (b *fakeBank) Replicas(_ context.Context, a client.Account) (client.Balance, error) {
	id, _ := b.topology.ShardOf(shard.Account(a))
	v := client.Balance{Account: a.String(), Shard: int(id), Cluster: id.String(), Balance: "1204", Available: "1200",
		PendingIn: "0", PendingOut: "4", Strong: b.scenario == ""}
	for i, s := range b.topology.Cluster(id).Servers {
		r := client.ReplicaBalance{Server: int(s.ID), Role: "follower", Term: 2, Applied: 1200, Behind: 4,
			Balance: "1204", Available: "1204", PendingIn: "0", PendingOut: "0", Up: true}
		switch {
		case b.scenario == "down" || b.scenario == "minority" && i > 0:
			r = client.ReplicaBalance{Server: int(s.ID), Role: "unknown"}
		case i == 0:
			r.Role, r.Applied, r.Behind, r.Available, r.PendingOut = "leader", 1204, 0, "1200", "4"
		}
		v.Replicas = append(v.Replicas, r)
	}
	if b.scenario == "down" {
		v.Balance, v.Available, v.PendingIn, v.PendingOut = "", "", "", ""
		e := noServer(int(id))
		e.Phase = "read"
		return v, e
	}
	return v, nil
}

func (b *fakeBank) Resolve(_ context.Context, id client.ID) (client.Result, error) {
	if b.scenario == "empty" {
		return client.Result{}, client.ErrNotFound
	}
	t := client.Transfer{ID: id, From: 3, To: 1003, Amount: client.Units(4)}
	return b.apply(t), nil
}

func (b *fakeBank) Refuse(_ context.Context, id client.ID, why client.Reason) (client.Result, error) {
	return client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Aborted, Reason: why}, nil
}

func (b *fakeBank) Cancel(ctx context.Context, id client.ID) (client.Result, error) {
	isShown := strings.HasPrefix(id.String(), fakeID[:20]) // other ids, such as markers, are unused
	if b.scenario != "empty" && isShown {
		return b.Resolve(ctx, id)
	}
	return client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Aborted,
		Reason: client.ReasonCancelled, Latency: time.Millisecond}, nil
}

func (b *fakeBank) Status(context.Context) (client.Status, error) {
	v := client.Status{Placement: int(b.topology.Version())}
	for _, c := range b.topology.Clusters {
		sh := client.ShardStatus{Shard: int(c.Shard), Cluster: c.Shard.String(), First: c.Range.First.String(), Last: c.Range.Last.String()}
		for i, s := range c.Servers {
			st := client.ServerStatus{Server: int(s.ID), Addr: s.Addr, Shard: int(c.Shard), Role: "follower", Term: 2,
				Commit: 1204, Applied: 1204, Hash: "9f86d081884c7d65", Up: true}
			leader := int(c.Servers[0].ID)
			st.Leader = &leader
			if i == 0 {
				st.Role = "leader"
				sh.Leader = &leader
			}
			if b.scenario == "upgrade" {
				st.Version, st.MaxLevel = "0.2.0", 1
				if i > 0 && c.Shard < 3 {
					st.Version, st.MaxLevel = "0.1.0", 0
				}
			}
			if b.scenario == "waiting" && c.Shard == 1 {
				st = client.ServerStatus{Server: int(s.ID), Addr: s.Addr, Shard: 1, Role: "unknown",
					Note: "any words", Cause: client.CauseNotServing, Detail: "server " + s.ID.String() + " is waiting for servers 7 and 8 of C1"}
				sh.Leader = nil
			}
			if b.scenario == "down" || b.scenario == "minority" && c.Shard == 1 && i < 2 {
				st = client.ServerStatus{Server: int(s.ID), Addr: s.Addr, Shard: int(c.Shard), Role: "unknown",
					Note: "server " + s.ID.String() + " does not answer: connection refused", Cause: client.CauseUnreachable, Detail: "connection refused"}
				sh.Leader = nil
			}
			sh.Servers = append(sh.Servers, st)
		}
		v.Shards = append(v.Shards, sh)
	}
	return v, nil
}

const fakeID = "01J9ZQ6X3K4M8N2P5R7T9V1W3Y"

func (b *fakeBank) Datastore(_ context.Context, server int, q client.DatastoreQuery) (client.Datastore, error) {
	var v client.Datastore
	if b.scenario == "down" && server != 0 {
		return v, &client.Error{Code: client.CodeUnavailable, Phase: "datastore", Retryable: true,
			Message: fmt.Sprintf("server %d of C1 (127.0.0.1:900%d) does not answer: connection refused", server, server)}
	}
	for _, c := range b.topology.Clusters {
		for _, s := range c.Servers {
			if server != 0 && int(s.ID) != server {
				continue
			}
			sd := client.ServerDatastore{Server: int(s.ID), Shard: int(c.Shard), Cluster: c.Shard.String(), Up: b.scenario != "down"}
			if sd.Up && b.scenario != "stale" {
				sd.FirstIndex, sd.Total, sd.Truncated, sd.Next = 2, 1207, 1205, 1205
				if q.Account != "" {
					sd.FirstIndex, sd.Total, sd.Truncated = 1206, 2, 0
				}
				sd.Entries = []client.Entry{
					{Row: 1205, Index: 1206, Term: 3, Kind: "prepare", ID: fakeID, From: "7", To: "2007", Amount: "5", Outcome: "yes", TimeNs: 1e18},
					{Row: 1206, Index: 1207, Position: 1, Term: 3, Kind: "commit", ID: fakeID, From: "7", To: "2007", Amount: "5", Outcome: "committed", TimeNs: 1e18 + 1e6},
				}
			}
			if b.scenario == "minority" && s.ID == 1 {
				sd.Up, sd.Note = false, "no older rows: server 1 of C1 does not answer"
			}
			v.Servers = append(v.Servers, sd)
		}
	}
	return v, nil
}

func (b *fakeBank) Explain(context.Context, client.ID) (client.Explain, error) {
	v := client.Explain{Events: []client.ExplainEvent{}}
	for n := 1; n <= 6; n++ {
		v.Servers = append(v.Servers, client.ServerExplain{Server: n, Shard: (n + 2) / 3, Cluster: fmt.Sprintf("C%d", (n+2)/3), Up: b.scenario != "down" && n != 5})
	}
	if b.scenario == "empty" || b.scenario == "down" {
		return v, nil
	}
	v.Events = []client.ExplainEvent{
		{TimeNs: 1700000000123456000, Cluster: "C1", Index: 4, Term: 2, Kind: "prepare", Outcome: "yes", Servers: []int{1, 2, 3}},
		{TimeNs: 1700000000123956000, Cluster: "C2", Index: 3, Term: 2, Kind: "prepare", Outcome: "yes", Servers: []int{4, 6}},
		{TimeNs: 1700000000143456000, Cluster: "C1", Index: 5, Term: 2, Kind: "commit", Outcome: "committed", Servers: []int{1, 2, 3}},
		{TimeNs: 1700000000143956000, Cluster: "C2", Index: 4, Term: 2, Kind: "commit", Outcome: "committed", Servers: []int{4, 6}},
	}
	return v, nil
}

func (b *fakeBank) freshness(server int, o client.HistoryOptions) client.Freshness {
	f := client.Freshness{Server: server, Role: "leader", Strong: !o.Stale && o.Server == 0, Term: 2, Applied: 1204}
	if !f.Strong {
		f.Role, f.Applied, f.Behind, f.Heard = "follower", 1200, 4, 3
		if o.Server != 0 {
			f.Server = int(o.Server)
		}
	}
	return f
}

func (b *fakeBank) History(_ context.Context, a client.Account, o client.HistoryOptions) (client.History, error) {
	id, _ := b.topology.ShardOf(shard.Account(a))
	v := client.History{Account: a.String(), Shard: int(id), Cluster: id.String(), Freshness: b.freshness(1, o),
		Balance: "1204", Available: "1200", Held: "0", PendingIn: "0", PendingOut: "4"}
	if b.scenario == "down" {
		return client.History{Account: v.Account, Shard: v.Shard, Cluster: v.Cluster}, noServer(int(id))
	}
	const at = 1700000000123456000
	v.Lines = []client.HistoryLine{
		{TimeNs: at + 4e6, ID: fakeID, Counterparty: "1003", Amount: "-4", Result: client.LineReserved, Balance: "1204", Available: "1200", Index: 1204, Term: 2, Row: 905},
		{TimeNs: at + 3e6, ID: "01J9ZQ6X3K4M8N2P5R7T9V1W3Z", Counterparty: "2003", Amount: "-7", Result: client.LineReleased, Reason: "timed_out", Balance: "1204", Available: "1204", Index: 1203, Term: 2, Row: 904},
		{TimeNs: at, ID: "01J9ZQ6X3K4M8N2P5R7T9V1W40", Counterparty: "5", Amount: "1194", Result: client.LinePosted, Balance: "1204", Available: "1197", Index: 1100, Term: 2, Row: 801},
		{TimeNs: at - 9e9, Amount: "10", Result: client.LineOpening, Balance: "10", Available: "10", Index: 2, Term: 1},
	}
	if o.Cursor != "" {
		v.Lines = v.Lines[2:]
	}
	if o.Limit < len(v.Lines) {
		v.Lines, v.Next = v.Lines[:o.Limit], "AQMCfjQ"
	}
	if b.scenario == "minority" {
		v.Next, v.Error = "AQMCfjQ", noServer(int(id))
	}
	return v, nil
}

func (b *fakeBank) GetTransfer(_ context.Context, id client.ID) (client.TransferRecord, error) {
	v := client.TransferRecord{ID: id.String(), Outcome: client.NotFound}
	for n := 1; n <= 3; n++ {
		v.Shards = append(v.Shards, client.ShardTransfer{Shard: n, Cluster: fmt.Sprintf("C%d", n), Up: b.scenario != "down",
			Freshness: b.freshness(3*n-2, client.HistoryOptions{}), State: "none", Entries: []client.Entry{}})
	}
	switch b.scenario {
	case "empty":
		return v, nil
	case "down":
		v.Outcome, v.Error = "", noServer(1)
		return v, nil
	}
	v.From, v.To, v.Amount, v.Kind, v.Outcome = "3", "1003", "4", "cross", "committed"
	const at = 1700000000123456000
	e := client.Entry{Row: 7, Index: 40, Term: 2, Kind: "prepare", ID: v.ID, From: "3", To: "1003", Amount: "4", Outcome: "yes", TimeNs: at, Epoch: 1}
	c := e
	c.Row, c.Index, c.Kind, c.Outcome, c.TimeNs = 8, 41, "commit", "committed", at+2e6
	v.Shards[0].State, v.Shards[0].Entries = "committed", []client.Entry{e, c}
	v.Shards[1].State, v.Shards[1].Entries = "prepared", []client.Entry{e}
	if b.scenario == "minority" {
		v.Outcome = client.Undecided
		v.Shards[0].State, v.Shards[0].Entries = "prepared", v.Shards[0].Entries[:1]
		v.Shards[1].Up, v.Shards[1].Entries = false, []client.Entry{}
		v.Error = noServer(2)
	}
	return v, nil
}

func (b *fakeBank) InDoubt(context.Context) (client.InDoubt, error) {
	if b.scenario == "down" {
		return client.InDoubt{}, noServer(1)
	}
	if b.scenario == "empty" {
		return client.InDoubt{}, nil
	}
	one, four := 1, 4
	shards := []client.InDoubtShard{
		{Shard: 1, Cluster: "C1", Leader: &one, Server: &one, Total: 1}, {Shard: 2, Cluster: "C2", Leader: &four, Server: &four},
	}
	if b.scenario == "minority" {
		shards[0].Leader, shards[0].Total = nil, 3
		shards[1].Leader, shards[1].Server = nil, nil
	}
	return client.InDoubt{Shards: shards, Transfers: []client.InDoubtTransfer{{ID: fakeID, Shard: 1, Cluster: "C1", From: "3", To: "1003",
		Amount: "4", Index: 4, AgeMs: 1250, Participants: []int{1, 2}}}}, nil
}

func (b *fakeBank) CheckConservation(context.Context) (client.Check, error) {
	yes, no := true, false
	v := client.Check{OK: &yes, Total: "10000", Expected: "10000"}
	hashes := &yes
	switch b.scenario {
	case "down":
		return client.Check{}, noServer(1)
	case "busy":
		v.OK, v.InFlight, v.Note, hashes = nil, 3, "not comparable while transfers run", nil
		v.Error = &client.Error{Code: client.CodeUnavailable, Message: v.Note, Retryable: true, Hint: "a total while transfers run: raftbank audit"}
	case "violation":
		v.OK, v.Total, hashes = &no, "9999", &no
		v.Note = "C1: servers 1 and 2 differ at index 1204"
		v.Error = &client.Error{Code: client.CodeViolation, Message: v.Note, Hint: "keep every data directory as it is; see docs/operate/check.md"}
	}
	sh := client.ShardCheck{Shard: 1, Cluster: "C1", Totals: fakeTotals(v.Total, "-10000"), InFlight: v.InFlight, HashesOK: hashes}
	for n := 1; n <= 3; n++ {
		sh.Servers = append(sh.Servers, client.ServerCheck{Server: n, Shard: 1, Up: true, Leader: n == 1, Term: 2, Applied: 1204,
			Commit: 1204, Totals: fakeTotals(v.Total, "-10000"), Hash: client.HashAt{Index: 1204, State: "9f86d081884c7d65"}})
	}
	v.Shards = []client.ShardCheck{sh}
	return v, nil
}

// fakeTotals returns the totals of customer and company accounts in the unnamed currency. underWay
// optionally has the incoming and outgoing amounts in transit.
func fakeTotals(customers, bank string, underWay ...string) []client.Total {
	t := client.Total{Customers: customers, Bank: bank}
	if len(underWay) == 2 {
		t.In, t.Out = underWay[0], underWay[1]
	}
	return []client.Total{t}
}

func (b *fakeBank) RevokeToken(context.Context, string, time.Time) error { return nil }

func (b *fakeBank) RevokeTokensNamed(context.Context, string) (time.Time, error) {
	return time.Now().UTC().Truncate(time.Second).Add(cutoffAhead), nil
}

func (b *fakeBank) Upgrade(ctx context.Context) (client.Upgrade, error) {
	s, err := b.Status(ctx)
	return s.Upgrade(), err
}

func (b *fakeBank) FinishUpgradeWith(ctx context.Context, _ client.UpgradeOptions) (client.Upgrade, error) {
	u, err := b.Upgrade(ctx)
	if len(u.Old) > 0 {
		err = &client.Error{Code: client.CodeRefused, Message: "an older version runs on some servers", Hint: u.Next}
	}
	return u, err
}

func (b *fakeBank) Replace(_ context.Context, q client.ReplaceRequest) (client.ReplaceReply, error) {
	b.replaced++
	first, server := !b.attempts[q.Attempt], q.Server
	b.attempts[q.Attempt] = true
	phases := []string{client.ReplaceWaiting, client.ReplaceRemoved, client.ReplaceStreaming, client.ReplaceLearner, client.ReplacePromoted}
	if server == 9 {
		if first { // the leader has not heard from the server yet
			return client.ReplaceReply{Server: server, Leader: 1, Phase: client.ReplaceWaiting}, nil
		}
		return client.ReplaceReply{}, &client.Error{Code: client.CodeRefused, Message: "server 9 is alive and takes part: there is nothing to replace"}
	}
	return client.ReplaceReply{Server: server, Leader: 1, Phase: phases[max(min(b.replaced, len(phases)), 1)-1], Percent: 20 * b.replaced}, nil
}

func (b *fakeBank) Audit(context.Context) (client.Audit, error) {
	yes, no := true, false
	if b.scenario == "down" {
		return client.Audit{Error: noServer(1), Retries: 2}, nil
	}
	v := client.Audit{
		OK: &yes, Epoch: 3, Total: "30000", Expected: "30000", Posted: "29993", InFlight: "7", Accounts: 3000,
		Unfinished: 2, DurationUs: 12345, Retries: 1,
		Shards: []client.ShardAudit{
			{Shard: 1, Cluster: "C1", Server: 1, Accounts: 1000, Totals: fakeTotals("9990", "-10000", "0", "0"), CutIndex: 1204, CutRows: 1300},
			{Shard: 2, Cluster: "C2", Server: 5, Accounts: 1000, Unfinished: 1, Totals: fakeTotals("10009", "-10000", "9", "0"), CutIndex: 1180, CutRows: 1310},
			{Shard: 3, Cluster: "C3", Server: 7, Accounts: 1000, Unfinished: 1, Totals: fakeTotals("10001", "-10000", "0", "2"), CutIndex: 977, CutRows: 1021},
		},
	}
	v.Totals = fakeTotals("30000", "-30000", "9", "2")
	if b.scenario == "violation" {
		v.OK, v.Total, v.InFlight, v.Totals[0].Customers = &no, "29999", "6", "29999"
		v.Error = &client.Error{Code: client.CodeViolation, Message: "the total at cut 3 is 29999, opened were 30000",
			Hint: "keep every data directory as it is; compare the replicas: raftbank check conservation"}
	}
	return v, nil
}

// Refunds answers like a server that does not support refunds.
func (b *fakeBank) Refunds(context.Context, client.RefundQuery) (client.Refunds, error) {
	return client.Refunds{}, &client.Error{Code: client.CodeUsage}
}

func (b *fakeBank) CheckIDs(context.Context) (client.IDCheck, error) {
	v := client.IDCheck{Payments: 1204}
	switch b.scenario {
	case "down":
		return client.IDCheck{}, noServer(1)
	case "violation":
		v.Reused = []client.ReusedID{{ID: client.ID{1}, Payments: 2, Clusters: []string{"C1", "C3"}}}
	}
	return v, nil
}

// Describe finds no account, so none has a maximum balance.
func (*fakeBank) Describe(context.Context, ...client.Account) ([]client.AccountInfo, error) {
	return nil, nil
}

func (b *fakeBank) SettledBalance(ctx context.Context, a client.Account) (client.AccountBalance, error) {
	return b.Balance(ctx, a)
}
