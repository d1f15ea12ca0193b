package ledger

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// TestScripts runs the scripts in testdata/scripts against one shard. Each command that changes the
// ledger is applied as its own log entry.
//
//	open shard=1 balance=10 [shards=4]       create C1, in a bank of 3 shards by default
//	genesis                                  apply another GENESIS
//	upgrade                                  raise the format level to the newest
//	checkpoint                               restore the shard from a new checkpoint
//	transfer id=1 debit=1 credit=2 amount=3  apply a single-shard transfer
//	prepare id=1 debit=1 credit=11 amount=3  vote on a cross-shard transfer
//	finish id=1 commit facts=(2:yes,3:yes)   commit it, with the votes of C2 and C3
//	finish id=1 abort facts=(2:aborted)      abort it
//	poison id=1                              abort it unless the shard has voted
//	cancel id=1                              the same, for any content under the id
//	allocate                                 allocate an audit number
//	barrier number=1                         take that audit's cut
//	release number=1                         release the audit's barrier
//	void number=1                            give the audit up
//	audit number=1                           print the totals at the cut
//	account id=1                             print account 1
//	lookup id=1                              print the state of a transfer
//	rows                                     print the history
//	prepared                                 print the ids of the prepared transfers
//
// transfer and prepare also accept amount=max and code=1, or several parts in the form
// parts=(1>11:3,21>@fees:1). The argument "settled" sets Command.Settled to the first payer.
//
// finish and poison refer to the transfer that was last sent under the id, with its code replaced
// by their own argument (code=1; 0 by default). For finish, epochs=(4,5) gives each fact an epoch.
//
// runSplit has the commands for splits.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/scripts", func(t *testing.T, path string) {
		s := &script{records: map[uint64]Operation{}}
		datadriven.RunTest(t, path, s.run)
	})
}

type script struct {
	m       *machine
	records map[uint64]Operation
}

func (s *script) run(t *testing.T, d *datadriven.TestData) string {
	var id, number, balance uint64
	d.MaybeScanArgs(t, "id", &id)
	switch d.Cmd {
	case "open":
		d.ScanArgs(t, "shard", &number)
		d.ScanArgs(t, "balance", &balance)
		shards := 3
		d.MaybeScanArgs(t, "shards", &shards)
		s.m = openIn(mapOf(shards), shard.ID(number), balance)
		g, _ := s.m.Account(shard.World)
		return fmt.Sprintf("%s opened: users %s, equity %s\n", s.m.Shard(), s.m.Total(), g.Balance())
	case "upgrade":
		return show(s.m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(Level)}}))
	case "checkpoint":
		s.m.State = viaCheckpoint(t, s.m.State)
		return "restored\n"
	case "genesis":
		return show(s.m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(s.m.Shard(), 1000)}))
	case "transfer", "prepare":
		return s.submit(t, d, id)
	case "finish":
		return s.finish(t, d, s.content(t, d, id))
	case "poison":
		return show(s.m.poison(s.content(t, d, id)[0], ReasonTimedOut))
	case "cancel":
		return show(s.m.cancel(testID(id)))
	case "allocate", "barrier", "void", "release":
		kinds := map[string]CommandKind{"allocate": CmdAllocate, "barrier": CmdBarrier, "void": CmdVoid, "release": CmdRelease}
		d.MaybeScanArgs(t, "number", &number)
		return show(s.m.do(Command{Kind: kinds[d.Cmd], Numbers: []uint32{uint32(number)}}))
	case "audit":
		d.ScanArgs(t, "number", &number)
		return s.audit(uint32(number))
	case "account":
		a, ok := s.m.Account(shard.Account(id))
		if !ok {
			return "no such account\n"
		}
		return fmt.Sprintf("balance %s, spendable %s, pending out %s, pending in %s, held by %s\n",
			a.Balance(), a.Spendable(), a.DebitsPending, a.CreditsPending, numbers(s.m.PreparedOn(shard.Account(id))))
	case "lookup":
		o, ok := s.m.Lookup(testID(id))
		if !ok {
			return "none\n"
		}
		return fmt.Sprintf("%s, reason %s, wildcard %t, record %t, epochs %d %d, rows %d %d\n",
			o.State, o.Reason, o.Wildcard, o.HasRecord, o.VoteEpoch, o.CommitEpoch, o.VotePos, o.FinalPos)
	case "rows":
		return s.rows()
	case "prepared":
		return numbers(s.m.Prepared()) + "\n"
	}
	return s.runSplit(t, d)
}

func (s *script) audit(number uint32) string {
	out := fmt.Sprintf("epoch %d, withholding %d", s.m.Epoch(), s.m.Withholding())
	n, ok := s.m.Snapshot(number)
	if !ok {
		return out + "; no cut\n"
	}
	total := n.Totals[0]
	return out + fmt.Sprintf("; cut at index %d after %d rows: customers %s, of it in %s, out %s, unfinished %d, bank %s; still prepared: %s\n",
		n.Cut.Index, n.Cut.Rows, total.Customers, total.In, total.Out, n.Unfinished, total.Bank, numbers(s.m.PreparedBefore(number)))
}

func (s *script) submit(t *testing.T, d *datadriven.TestData, id uint64) string {
	op := scanOperation(t, d, id)
	s.records[id] = op
	c := Command{Kind: CmdTransfer, Records: op}
	if d.HasArg("settled") {
		c.Settled = op[0].Debit()
	}
	if d.Cmd == "prepare" {
		c.Kind, c.Digests = CmdPrepare, []Digest{op.Digest()}
	}
	return show(s.m.do(c))
}

func scanOperation(t *testing.T, d *datadriven.TestData, id uint64) (op Operation) {
	if arg, ok := d.Arg("parts"); ok {
		for _, part := range arg.Vals {
			var debit, credit shard.Account
			var amount uint64
			part = strings.ReplaceAll(part, "@fees", shard.Fees.String())
			_, err := fmt.Sscanf(part, "%d>%d:%d", &debit, &credit, &amount)
			require.NoError(t, err, d.Pos)
			op = append(op, transfer{id: id, from: debit, to: credit, amount: amount}.record())
		}
		return Link(op...)
	}
	var debit, credit, code uint64
	var amount string
	d.ScanArgs(t, "debit", &debit)
	d.ScanArgs(t, "credit", &credit)
	d.ScanArgs(t, "amount", &amount)
	d.MaybeScanArgs(t, "code", &code)
	a := MaxMoved
	if amount != "max" {
		var err error
		a, err = ParseAmount(amount)
		require.NoError(t, err, d.Pos)
	}
	r := edit(transfer{id: id, from: shard.Account(debit), to: shard.Account(credit), amount: 0}.record(), func(t *Transfer) { t.Code, t.Amount = uint16(code), a })
	return Operation{r}
}

func (s *script) content(t *testing.T, d *datadriven.TestData, id uint64) Operation {
	op, ok := s.records[id]
	if !ok {
		op = Operation{transfer{id: id, from: 1, to: 11, amount: 1}.record()}
	}
	var code uint64
	d.MaybeScanArgs(t, "code", &code)
	first := edit(op[0], func(t *Transfer) { t.Code = uint16(code) })
	return Link(append(Operation{first}, op[1:]...)...)
}

func (s *script) finish(t *testing.T, d *datadriven.TestData, op Operation) string {
	var facts []ShardFact
	for _, arg := range d.CmdArgs {
		for i, val := range arg.Vals {
			switch arg.Key {
			case "facts":
				number, word, _ := strings.Cut(val, ":")
				var f ShardFact
				fmt.Sscan(number, &f.Shard)
				for k := FactNone; k <= FactCommitted; k++ {
					if k.String() == word {
						f.Fact = k
					}
				}
				facts = append(facts, f)
			case "epochs":
				fmt.Sscan(val, &facts[i].Epoch)
			}
		}
	}
	f := Finish{ID: op.ID(), Digest: op.Digest(), Commit: d.HasArg("commit"), Reason: ReasonTimedOut, Facts: facts}
	return show(s.m.do(Command{Kind: CmdFinish, Finishes: []Finish{f}}))
}

func (s *script) rows() string {
	var b strings.Builder
	for _, r := range s.m.Rows(0, int(s.m.RowCount())) {
		fmt.Fprintf(&b, "%d: index %d, %s, id %s, %d -> %d, %s: %s", r.Position, r.Index, r.Kind,
			number(r.Record.ID()), TransferOf(&r.Record).Debit, TransferOf(&r.Record).Credit, TransferOf(&r.Record).Amount, r.State)
		if r.Reason != ReasonNone {
			fmt.Fprintf(&b, " (%s)", r.Reason)
		}
		if r.Prev != 0 {
			fmt.Fprintf(&b, ", after row %d", r.Prev-1)
		}
		b.WriteString("\n")
	}
	return b.String()
}

func show(r Result) string {
	if r.Code != ResultState {
		out := r.Code.String()
		if r.Reason != ReasonNone {
			out += fmt.Sprintf(": %s", r.Reason)
		}
		if r.Account != 0 {
			out += fmt.Sprintf(", account %d can spend %s", r.Account, r.Available)
		}
		if r.Epoch != 0 {
			out += fmt.Sprintf(" %d", r.Epoch)
		}
		return out + "\n"
	}
	out := fmt.Sprintf("%s at index %d", r.State, r.Index)
	if r.State == Aborted {
		out += fmt.Sprintf(": %s", r.Reason)
	}
	if r.Account != 0 {
		out += fmt.Sprintf(", account %d can spend %s", r.Account, r.Available)
	}
	if r.Epoch != 0 {
		out += fmt.Sprintf(", epoch %d", r.Epoch)
	}
	return out + "\n"
}

// number is the inverse of testID.
func number(id TransferID) string {
	n := uint64(0)
	for _, b := range id[8:] {
		n = n<<8 | uint64(b)
	}
	return fmt.Sprint(n)
}

func numbers(ids []TransferID) string {
	if len(ids) == 0 {
		return "none"
	}
	out := make([]string, len(ids))
	for i := range ids {
		out[i] = number(ids[i])
	}
	return strings.Join(out, " ")
}
