package session

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/lab/fixtures/sessiontest"
)

// smallBank has two clusters of three servers, accounts 1-10 and 11-20 with 10 each.
func smallBank() *shard.Topology {
	t := &shard.Topology{OpeningBalance: 10}
	for c := 1; c <= 2; c++ {
		cluster := shard.Cluster{Shard: shard.ID(c), Range: shard.Range{
			First: shard.Account(10*c - 9), Last: shard.Account(10 * c),
		}}
		for i := 1; i <= 3; i++ {
			id := 3*(c-1) + i
			cluster.Servers = append(cluster.Servers, shard.Server{
				ID: shard.ServerID(id), Addr: fmt.Sprintf("127.0.0.1:%d", 9000+id),
			})
		}
		t.Clusters = append(t.Clusters, cluster)
	}
	return t
}

// world is an engine, a test bank, and the messages in flight between them.
type world struct {
	t       *testing.T
	bank    *sessiontest.Bank
	e       *Engine
	names   map[ledger.TransferID]string
	ops     map[OpID]string
	batches map[OpID]bool
	sent    []inFlight
	replies []answered
	out     strings.Builder
}

type inFlight struct {
	to shard.ServerID
	m  wire.Message
}

type answered struct {
	from shard.ServerID
	r    *wire.Reply
}

func newWorld(t *testing.T, o Options) *world {
	o.Topology = smallBank()
	return &world{
		t: t, bank: sessiontest.New(o.Topology), e: warm(New(o)),
		names: map[ledger.TransferID]string{}, ops: map[OpID]string{}, batches: map[OpID]bool{},
	}
}

// useTickets makes the bank check tickets, and gives the engine a current one of every shard.
func (w *world) useTickets() {
	w.bank.UseTickets()
	for _, c := range w.e.clusters {
		c.ticket = w.bank.Ticket(c.id)
		c.health.markAlive(w.e.now)
	}
}

// warm makes an engine assume that every shard is serving.
func warm(e *Engine) *Engine {
	for _, c := range e.clusters {
		c.route.AssumeServing()
	}
	return e
}

func nameID(name string) ledger.TransferID {
	var id ledger.TransferID
	copy(id[:], name)
	return id
}

func (w *world) id(name string) ledger.TransferID {
	w.names[nameID(name)] = name
	return nameID(name)
}

func record(id ledger.TransferID, from, to, amount uint64) ledger.Record {
	return ledger.Transfer{
		ID: id, Debit: shard.Account(from), Credit: shard.Account(to), Amount: ledger.Units(amount),
	}.Record()
}

// flush prints the engine's output and puts its messages in flight. It reports whether there were
// any messages.
func (w *world) flush() bool {
	out := w.e.Flush()
	for _, id := range out.Connects {
		fmt.Fprintf(&w.out, "connect %s\n", id)
	}
	for _, s := range out.Sends {
		for _, m := range s.Messages {
			fmt.Fprintf(&w.out, "-> %s %s\n", s.Server, w.describe(m))
			w.sent = append(w.sent, inFlight{s.Server, m})
		}
	}
	for _, s := range out.Steps {
		actor := "client"
		if s.Actor != 0 {
			actor = s.Actor.String()
		}
		fmt.Fprintf(&w.out, "step %s %s: %s\n", w.ops[s.Op], actor, s.Text)
	}
	for _, c := range out.Committed {
		fmt.Fprintf(&w.out, "done %s", w.ops[c.Op])
		for i := range c.Count {
			place := c.First + i
			if c.Places != nil {
				place = c.Places[i]
			}
			fmt.Fprintf(&w.out, " %d", place)
		}
		fmt.Fprintf(&w.out, " committed\n")
	}
	for _, d := range out.Dones {
		name := w.ops[d.Op]
		if w.batches[d.Op] {
			name += fmt.Sprintf(" %d", d.Place)
		}
		fmt.Fprintf(&w.out, "done %s %s\n", name, describeResult(&d.Result))
	}
	if out.Crash {
		w.out.WriteString("CRASH\n")
	}
	return len(out.Sends) > 0
}

func describeResult(r *Result) string {
	s := r.Decision.String()
	switch {
	case r.Reply != nil:
		return fmt.Sprintf("reply of server %s", r.Server)
	case r.Audit != nil:
		s = fmt.Sprintf("audit %d after %d retries", r.Audit.Number, r.Audit.Retries)
		for _, part := range r.Audit.Parts {
			var v serverapi.ShardAudit
			if err := json.Unmarshal(part, &v); err != nil {
				return err.Error()
			}
			for _, n := range v.Totals {
				s += fmt.Sprintf("; %s %s, + %s - %s on their way", v.Cluster, n.Customers, n.In, n.Out)
			}
		}
		return s
	case r.Outdated:
		return "outdated"
	case r.NotFound:
		return "not found"
	case r.Decision == txn.DecidedAborted:
		s += " " + r.Reason.String()
		if r.Account != 0 {
			s += fmt.Sprintf(" account=%s available=%s", r.Account, r.Available)
		}
	case r.Detail != "":
		s += fmt.Sprintf(" %s: %s", r.Shard, r.Detail)
	}
	return s
}

func (w *world) describe(m wire.Message) string {
	var b strings.Builder
	switch m := m.(type) {
	case *wire.TransferRequest:
		b.WriteString("TRANSFER")
		if m.Again {
			b.WriteString(" again")
		}
		b.WriteString(w.recordNames(m.Records))
	case *wire.PrepareRequest:
		b.WriteString("PREPARE")
		if m.Again {
			b.WriteString(" again")
		}
		b.WriteString(w.recordNames(m.Records))
	case *wire.InquireRequest:
		fmt.Fprintf(&b, "INQUIRE poison=%v %s", m.Poison, m.Reason)
		for _, q := range m.Items {
			fmt.Fprintf(&b, " %s%v", w.names[q.ID], q.Participants)
		}
	case *wire.FinishRequest:
		b.WriteString("FINISH")
		for _, k := range m.Blocks {
			for _, v := range k.Votes {
				fmt.Fprintf(&b, " %s:%s=%s", k.Shard, w.names[v.ID], v.Fact)
			}
		}
	case *wire.StatusRequest:
		if m.Lookup {
			b.WriteString("LOOKUP" + w.idNames(m.IDs))
			break
		}
		b.WriteString("STATUS" + w.idNames(m.IDs))
	case *wire.CancelRequest:
		b.WriteString("CANCEL" + w.idNames(m.IDs))
	case *wire.AuditRequest:
		names := []string{"", "ALLOCATE", "BARRIER", "CONFIRM", "RELEASE", "COLLECT", "VOID"}
		fmt.Fprintf(&b, "%s %d", names[m.Step], m.Number)
		for _, k := range m.Blocks {
			fmt.Fprintf(&b, " certified by %s", k.Shard)
		}
	default:
		b.WriteString(wire.TypeOf(m).String())
	}
	if v := wire.HeaderOf(m).Placement; v > shard.FirstVersion {
		fmt.Fprintf(&b, " (v%d)", v)
	}
	return b.String()
}

func (w *world) recordNames(rs []ledger.Record) (s string) {
	for i := range rs {
		s += " " + w.names[rs[i].ID()]
	}
	return s
}

func (w *world) idNames(ids []ledger.TransferID) (s string) {
	for _, id := range ids {
		s += " " + w.names[id]
	}
	return s
}

// arrive delivers the requests in flight to the given servers, or to all if none is given. Their
// replies stay in flight until answer is called.
func (w *world) arrive(servers ...shard.ServerID) {
	var left []inFlight
	for _, f := range w.sent {
		if !wanted(f.to, servers) {
			left = append(left, f)
			continue
		}
		w.replies = append(w.replies, answered{f.to, w.bank.Handle(f.to, f.m)})
	}
	w.sent = left
}

// answer delivers the replies of the given servers to the engine, or all replies if none is given.
func (w *world) answer(servers ...shard.ServerID) {
	var left []answered
	for _, a := range w.replies {
		if !wanted(a.from, servers) {
			left = append(left, a)
			continue
		}
		if a.r.Status != wire.StatusOK {
			fmt.Fprintf(&w.out, "<- %s %s\n", a.from, statusText(a.r))
		}
		if slices.ContainsFunc(a.r.Results, func(r wire.Result) bool { return r.Code == ledger.ResultStale }) {
			fmt.Fprintf(&w.out, "<- %s stale\n", a.from)
		}
		w.e.StepReply(a.from, a.r)
	}
	w.replies = left
}

func statusText(r *wire.Reply) string {
	names := []string{"", "ok", "not leader", "busy", "wrong shard", "not ready", "bad request", "lost"}
	if len(r.Table.Splits) > 0 {
		return fmt.Sprintf("%s, table v%d", names[r.Status], r.Table.Version())
	}
	if r.Leader != 0 {
		return fmt.Sprintf("%s, %s leads", names[r.Status], r.Leader)
	}
	return names[r.Status]
}

func wanted(s shard.ServerID, servers []shard.ServerID) bool {
	if slices.Contains(servers, s) {
		return true
	}
	return len(servers) == 0
}

// run flushes and delivers until no message is in flight, for at most 20 rounds.
func (w *world) run() {
	for range 20 {
		if !w.flush() && len(w.sent)+len(w.replies) == 0 {
			return
		}
		w.arrive()
		w.answer()
	}
}

// live advances the clock on a network that completes a round trip in each tick.
func (w *world) live(ticks uint64) {
	for range ticks {
		w.flush()
		w.arrive()
		w.answer()
		w.flush()
		w.e.Tick()
	}
	w.flush()
}

func (w *world) connect(ids ...shard.ServerID) {
	for _, s := range ids {
		w.e.ConnUp(s)
	}
}

// TestScripts runs the scripts in testdata against smallBank. A script has one command per line,
// and refers to ids and operations by short names such as "a".
//
// Setup and faults:
//
//	new                      create an engine and a bank
//	new cold                 the same, but no shard is assumed to be serving
//	new tickets              the same, and the bank checks tickets
//	new failfast             set Options.FailFast
//	new trace crash=2        set Options.Trace and CrashPoint; inflight=N sets MaxInFlight
//	restart                  replace the engine, as after a crash of the client
//	up 1 4                   connect servers 1 and 4; "all" names every server
//	down 1                   disconnect server 1, and drop its messages in flight
//	leader C1 2              make server 2 the leader of C1; 0 means no leader
//	status C1 3              make C1 answer with wire.Status 3 (busy); 0 undoes that
//
// Operations:
//
//	transfer a 1 11 3        pay 3 from account 1 to account 11, under the generated id a
//	pay p a 1 11 3           the same as operation p, under the caller's chosen id a
//	unchecked p a 1 11 3     the same without the id check
//	hold h a 1 11 3          hold 3 of account 1 for account 11 as operation h, under the chosen id a
//	multi a 1:11:2 1:6:3     send a transfer with several parts, each FROM:TO:AMOUNT
//	batch x a:1:2:1 b:3:4:1  send a batch x of transfers, each ID:FROM:TO:AMOUNT
//	resolve a                resolve the id a
//	cancel a                 cancel the id a
//	audit x                  start an audit named x
//	balance C1               send a strong balance request to C1
//	abandon a                stop waiting for operation a
//
// Time and delivery (arrive, answer and lose apply to all servers if none is given):
//
//	flush                    print the engine's output, and put its requests in flight
//	arrive 1                 deliver the requests in flight to server 1
//	answer 1                 deliver server 1's replies to the engine
//	lose 1                   drop server 1's requests and replies
//	life 1                   deliver a keepalive in which server 1 says that it leads
//	run                      flush and deliver until no message is in flight
//	tick 5                   advance 5 ticks and flush after each, without delivering
//	live 5                   advance 5 ticks with a round trip in each
//	quiet 5                  like live, but print only the results of operations
//
// The bank:
//
//	bank a b                 print the shards' states of the ids a and b, and the total
//	recover                  finish prepared transfers, as servers do for a silent client
//	void C2                  make C2 give up the running audit
//	split C1                 split C1 without informing the other shards
//	spread                   make every shard log the newest placement table
//	hello 1                  make the engine adopt server 1's table, as on a new connection
//	bystander 1              change the first vote in each of server 1's undelivered blocks
//	                         to ABORTED (moved), certified under its current table
//
// Requests that bypass the engine, here for the id a and to server 4:
//
//	prepare a 4 1 11 3       a late PREPARE of 3 from account 1 to account 11
//	poison a 4 1 11 3        an inquiry that poisons that transfer
//	finish a 4               a FINISH with unsigned blocks
//	lookup a 4               another client's LOOKUP
//	rawcancel a 4            a CANCEL, without looking the id up first
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var w *world
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			for line := range strings.SplitSeq(strings.TrimSpace(d.Cmd+" "+joinArgs(d)+"\n"+d.Input), "\n") {
				f := strings.Fields(line)
				if len(f) == 0 {
					continue
				}
				if f[0] == "new" {
					w = newWorld(t, optionsOf(f[1:]))
					if slices.Contains(f, "tickets") {
						w.useTickets()
					}
					if slices.Contains(f, "cold") {
						w.e = New(w.e.o)
					}
					continue
				}
				w.command(f[0], f[1:])
			}
			s := w.out.String()
			w.out.Reset()
			return s
		})
	})
}

func joinArgs(d *datadriven.TestData) string {
	var s []string
	for _, a := range d.CmdArgs {
		s = append(s, a.String())
	}
	return strings.Join(s, " ")
}

func optionsOf(args []string) Options {
	var o Options
	for _, a := range args {
		switch {
		case a == "trace":
			o.Trace = true
		case a == "failfast":
			o.FailFast = true
		case strings.HasPrefix(a, "crash="):
			o.CrashPoint, _ = strconv.Atoi(a[len("crash="):])
		case strings.HasPrefix(a, "inflight="):
			o.MaxInFlight, _ = strconv.Atoi(a[len("inflight="):])
		}
	}
	return o
}

func (w *world) command(cmd string, args []string) {
	switch cmd {
	case "restart":
		w.e = warm(New(Options{Topology: w.bank.Topology}))
		w.sent, w.replies = nil, nil
	case "up":
		w.connect(w.servers(args)...)
	case "down":
		for _, s := range w.servers(args) {
			w.lose(s)
			w.e.ConnDown(s, "connection refused")
		}
	case "leader":
		w.bank.Leaders[clusterOf(args[0])] = w.servers(args[1:])[0]
	case "status":
		w.bank.Status[clusterOf(args[0])] = wire.Status(number(args[1]))
	case "tick":
		for range number(args[0]) {
			w.e.Tick()
			w.flush()
		}
	case "live":
		w.live(number(args[0]))
	case "quiet":
		before := w.out.String()
		w.out.Reset()
		w.live(number(args[0]))
		shown := before
		for _, line := range strings.SplitAfter(w.out.String(), "\n") {
			if strings.HasPrefix(line, "done") {
				shown += line
			}
		}
		w.out.Reset()
		w.out.WriteString(shown)
	case "flush":
		w.flush()
	case "arrive":
		w.arrive(w.servers(args)...)
	case "answer":
		w.answer(w.servers(args)...)
	case "lose":
		w.lose(w.servers(args)...)
	case "life":
		for _, s := range w.servers(args) {
			w.e.StepReply(s, &wire.Reply{Status: wire.StatusOK, Leader: s})
		}
	case "run":
		w.run()
	case "void":
		w.bank.Void(clusterOf(args[0]))
	case "split":
		w.bank.Split(clusterOf(args[0]))
	case "bystander":
		for _, a := range w.replies {
			for i := range a.r.Blocks {
				b := &a.r.Blocks[i]
				if wanted(a.from, w.servers(args)) {
					b.Votes[0].Fact, b.Votes[0].Reason = ledger.FactAborted, ledger.ReasonMoved
					*b = w.bank.Keys.SignAt(b.Shard, w.bank.State(b.Shard).Version(), b.Stamp, b.Votes)
				}
			}
		}
	case "spread":
		w.bank.Spread()
	case "hello":
		require.NoError(w.t, w.e.Adopt(w.bank.Hello(w.servers(args)[0]).Table))
	case "recover":
		w.bank.Recover()
	case "bank":
		w.showBank(args)
	default:
		w.submit(cmd, args)
	}
}

func (w *world) submit(cmd string, args []string) {
	name := args[0]
	switch cmd {
	case "transfer":
		op := w.e.Transfer(ledger.Operation{record(w.id(name), number(args[1]), number(args[2]), number(args[3]))}, Generated)
		w.ops[op] = name
	case "pay", "unchecked":
		origin := map[string]Origin{"pay": Chosen, "unchecked": Unchecked}[cmd]
		w.ops[w.e.Transfer(ledger.Operation{record(w.id(args[1]), number(args[2]), number(args[3]), number(args[4]))}, origin)] = name
	case "hold":
		hold := ledger.Transfer{
			ID: w.id(args[1]), Debit: shard.Account(number(args[2])), Credit: shard.Account(number(args[3])),
			Amount: ledger.Units(number(args[4])), UserData: ledger.MaxHoldEnd, Kind: ledger.KindHold,
		}
		w.ops[w.e.Transfer(ledger.Operation{hold.Record()}, Chosen)] = name
	case "batch":
		var records []ledger.Record
		for _, arg := range args[1:] {
			f := strings.Split(arg, ":")
			records = append(records, record(w.id(f[0]), number(f[1]), number(f[2]), number(f[3])))
		}
		op := w.e.TransferBatch(records, nil)
		w.ops[op], w.batches[op] = name, true
	case "multi":
		var records []ledger.Record
		for _, arg := range args[1:] {
			f := strings.Split(arg, ":")
			records = append(records, record(w.id(name), number(f[0]), number(f[1]), number(f[2])))
		}
		w.ops[w.e.Transfer(ledger.Link(records...), Generated)] = name
	case "audit":
		w.ops[w.e.Audit()] = name
	case "resolve":
		w.ops[w.e.Resolve(w.id(name))] = "resolve " + name
	case "cancel":
		w.ops[w.e.Cancel(w.id(name))] = "cancel " + name
	case "balance":
		w.ops[w.e.Call(Call{Shard: clusterOf(name), Version: w.e.placement.Version(), Build: func(h wire.Header) wire.Message {
			return &wire.BalanceRequest{Header: h, Strong: true, Accounts: []shard.Account{1}}
		}})] = "balance"
	case "abandon":
		for op, n := range w.ops {
			if n == name {
				w.e.Abandon(op)
			}
		}
	case "finish":
		to := w.servers(args[1:])[0]
		_, c, _ := w.bank.Topology.Server(to)
		r := record(w.id(name), 1, 11, 1)
		m := &wire.FinishRequest{Shard: c.Shard}
		for _, s := range []shard.ID{1, 2} {
			m.Blocks = append(m.Blocks, txn.Block{Shard: s, KeyID: 1, Bank: w.bank.Keys.Bank, Votes: []txn.Vote{
				{ID: r.ID(), Digest: ledger.DigestOf(r), Fact: ledger.FactCommitted},
			}})
		}
		w.bank.Handle(to, m)
	case "lookup":
		to := w.servers(args[1:])[0]
		_, c, _ := w.bank.Topology.Server(to)
		w.bank.Handle(to, &wire.StatusRequest{Shard: c.Shard, Placement: w.bank.State(c.Shard).Version(), IDs: []ledger.TransferID{w.id(name)}, Lookup: true})
	case "rawcancel":
		to := w.servers(args[1:])[0]
		_, c, _ := w.bank.Topology.Server(to)
		w.bank.Handle(to, &wire.CancelRequest{Shard: c.Shard, IDs: []ledger.TransferID{w.id(name)}})
	case "poison":
		to := w.servers(args[1:2])[0]
		_, c, _ := w.bank.Topology.Server(to)
		r := record(w.id(name), number(args[2]), number(args[3]), number(args[4]))
		w.bank.Handle(to, &wire.InquireRequest{
			Shard: c.Shard, Poison: true, Reason: ledger.ReasonTimedOut,
			Items: []wire.Inquiry{{ID: r.ID(), Digest: ledger.DigestOf(r), Participants: []shard.ID{1, 2}}},
		})
	case "prepare":
		to := w.servers(args[1:2])[0]
		_, c, _ := w.bank.Topology.Server(to)
		r := record(w.id(name), number(args[2]), number(args[3]), number(args[4]))
		reply := w.bank.Handle(to, &wire.PrepareRequest{
			Shard: c.Shard, Records: []ledger.Record{r}, Digests: []ledger.Digest{ledger.DigestOf(r)},
		})
		v := reply.Blocks[0].Votes[0]
		fmt.Fprintf(&w.out, "late copy: %s %s\n", v.Fact, v.Reason)
	default:
		w.t.Fatalf("unknown command %q", cmd)
	}
}

func (w *world) lose(servers ...shard.ServerID) {
	var sent []inFlight
	for _, f := range w.sent {
		if !wanted(f.to, servers) {
			sent = append(sent, f)
		}
	}
	var replies []answered
	for _, a := range w.replies {
		if !wanted(a.from, servers) {
			replies = append(replies, a)
		}
	}
	w.sent, w.replies = sent, replies
}

func (w *world) showBank(names []string) {
	for _, name := range names {
		fmt.Fprintf(&w.out, "%s:", name)
		for i := range w.bank.Topology.Clusters {
			s := w.bank.Topology.Clusters[i].Shard
			o, _ := w.bank.State(s).Lookup(nameID(name))
			fmt.Fprintf(&w.out, " %s=%s", s, o.State)
			if o.Reason != ledger.ReasonNone {
				fmt.Fprintf(&w.out, "(%s)", o.Reason)
			}
		}
		w.out.WriteString("\n")
	}
	total, expected := w.bank.Total()
	fmt.Fprintf(&w.out, "prepared=%d total=%s of %s\n", w.bank.Prepared(), total, expected)
}

func (w *world) servers(args []string) []shard.ServerID {
	var out []shard.ServerID
	for _, a := range args {
		if a == "all" {
			for _, s := range w.bank.Topology.Servers() {
				out = append(out, s.ID)
			}
			continue
		}
		out = append(out, shard.ServerID(number(a)))
	}
	return out
}

func clusterOf(s string) shard.ID { return shard.ID(number(strings.TrimPrefix(s, "C"))) }

func number(s string) uint64 {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		panic(err)
	}
	return n
}
