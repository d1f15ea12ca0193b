package ledger

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// runSplit runs the script commands for splits. A child has one server, whose id is the child's
// number. "1>4" is the split of C1 that creates C4.
//
//	follow parent=1 child=4 balance=10   like open, but on a new server of the child
//	send version=2                       set the placement version of later commands
//	table splits=(1>4,2>5)               log a placement table with these splits
//	plan open number=1 version=2 of=1>4  apply a step of a plan; these are the defaults
//	learners child=4                     add the child's server as a learner
//	hold id=1 debit=1 credit=2 amount=3  place a hold that expires at second 100
//	due                                  print the holds that are due at second 100
//	bank                                 print this shard's shares of @world and @fees
//	placement                            print the table, plan, handover and origin
//
// The steps of a plan are open, close, accept, cancel, split and finish.
func (s *script) runSplit(t *testing.T, d *datadriven.TestData) string {
	var id, parent, child, balance uint64
	d.MaybeScanArgs(t, "child", &child)
	switch d.Cmd {
	case "follow":
		d.ScanArgs(t, "parent", &parent)
		d.ScanArgs(t, "balance", &balance)
		s.m = &machine{State: New(shard.ID(child)), next: 1}
		return show(s.m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(shard.ID(parent), balance)}))
	case "send":
		var version uint64
		d.ScanArgs(t, "version", &version)
		s.m.version = shard.Version(version)
		return "ok\n"
	case "table":
		step := Step{Kind: StepTable}
		arg, _ := d.Arg("splits")
		for _, text := range arg.Vals {
			step.Splits = append(step.Splits, scanSplit(t, text))
		}
		return show(s.m.do(stepCommand(step)))
	case "plan":
		return s.plan(t, d)
	case "learners":
		s.m.ChangeMembers(s.m.next, 1, Members{Voters: []uint64{1 << 32}, Learners: []uint64{child<<32 | 1}})
		s.m.next++
		return "ok\n"
	case "hold":
		d.ScanArgs(t, "id", &id)
		return show(s.m.transfer(edit(scanOperation(t, d, id)[0], func(t *Transfer) { t.Kind, t.UserData = KindHold, 100 })))
	case "due":
		var ids []TransferID
		for _, r := range s.m.DueHolds(100e9, 10) {
			ids = append(ids, r.ID())
		}
		return numbers(ids) + "\n"
	case "bank":
		world, _ := s.m.Account(shard.World)
		fees, _ := s.m.Account(shard.Fees)
		return fmt.Sprintf("@world %s, @fees %s, pending in %s\n", world.Balance(), fees.Balance(), fees.CreditsPending)
	case "placement":
		return s.placement()
	}
	t.Fatalf("%s: unknown command %s", d.Pos, d.Cmd)
	return ""
}

func scanSplit(t *testing.T, text string) (s shard.Split) {
	_, err := fmt.Sscanf(text, "%d>%d", &s.Parent, &s.Child)
	require.NoError(t, err)
	s.Servers = []shard.Server{{ID: shard.ServerID(s.Child)}}
	return s
}

func (s *script) plan(t *testing.T, d *datadriven.TestData) string {
	kinds := map[string]StepKind{
		"open": StepOpen, "close": StepClose, "accept": StepAccept, "cancel": StepCancel, "split": StepSplit, "finish": StepFinish,
	}
	number, version, of := uint64(1), uint64(2), "1>4"
	d.MaybeScanArgs(t, "number", &number)
	d.MaybeScanArgs(t, "version", &version)
	d.MaybeScanArgs(t, "of", &of)
	p := Plan{Number: uint32(number), Version: shard.Version(version), Split: scanSplit(t, of)}
	return show(s.m.do(stepCommand(Step{Kind: kinds[d.CmdArgs[0].Key], Plan: p, Voters: []uint64{uint64(p.Split.Child)<<32 | 1}})))
}

func (s *script) placement() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s at version %d: %s\n", s.m.Shard(), s.m.Version(), s.m.Table())
	if p, ok := s.m.OpenPlan(); ok {
		fmt.Fprintf(&b, "open: plan %d, %s\n", p.Number, p.Split)
	}
	if h, ok := s.m.Handover(); ok {
		fmt.Fprintf(&b, "handover: plan %d, %s\n", h.Plan.Number, []string{"", "following", "split", "cancelled"}[h.Stage])
	}
	if o, ok := s.m.Origin(); ok {
		m, _ := s.m.Members()
		fmt.Fprintf(&b, "from %s at row %d, index %d; voters %x, learners %x\n", o.Parent, o.Row, o.Entry.Index, m.Voters, m.Learners)
	}
	return b.String()
}
