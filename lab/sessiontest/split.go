package sessiontest

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// Split splits a shard at once, and returns the child. It has as many servers as the parent, and its
// first one leads. The other shards keep their tables until a client delivers the new one, or until
// Spread. All shards are raised to ledger.LevelFacts first.
//
// In a bank that Serve serves, Split may be called while clients run.
func (b *Bank) Split(parent shard.ID) shard.ID {
	split := b.Topology.NextSplit(parent, slices.Repeat([]string{"127.0.0.1"}, len(b.Topology.Cluster(parent).Servers))...)
	if b.served != nil {
		b.served.mu.Lock()
		defer b.served.mu.Unlock()
		split.Servers[0].Addr = b.listen(split.Servers[0].ID)
	}
	b.raiseTo(ledger.LevelFacts)
	b.adopt(parent, b.Topology.Splits())
	b.plans++
	plan := ledger.Plan{Number: b.plans, Version: b.Topology.Version() + 1, Split: split}
	b.mustStep(parent, ledger.Step{Kind: ledger.StepAccept, Plan: plan})
	b.logSplit(plan)
	b.mustStep(parent, ledger.Step{Kind: ledger.StepFinish, Plan: plan})
	return split.Child
}

// RaiseLevel raises every shard to ledger.LevelFacts, if it is lower.
func (b *Bank) RaiseLevel() { b.RaiseTo(ledger.LevelFacts) }

// RaiseTo raises every shard to a format level, if it is lower. Like Split, it may be called while
// clients run.
func (b *Bank) RaiseTo(level uint32) {
	if b.served != nil {
		b.served.mu.Lock()
		defer b.served.mu.Unlock()
	}
	b.raiseTo(level)
}

func (b *Bank) raiseTo(level uint32) {
	changes := append([]ledger.Change{ledger.RaiseLevel(level)}, ledger.NameBankAccounts(b.Topology.BankAccounts)...)
	if level < ledger.LevelNames {
		changes = changes[:1]
	}
	for _, s := range b.Topology.Map().Shards() {
		if b.states[s].Marks().Level < level {
			b.apply(s, ledger.Command{Kind: ledger.CmdChange, Changes: changes})
		}
	}
}

// Spread has every shard log the newest table.
func (b *Bank) Spread() {
	for _, s := range b.Topology.Map().Shards() {
		b.adopt(s, b.Topology.Splits())
	}
}

// Hello returns a server's answer to a new connection.
func (b *Bank) Hello(server shard.ServerID) wire.HelloReply {
	_, cluster, _ := b.Topology.Server(server)
	table := b.table(cluster.Shard)
	return wire.HelloReply{Bank: b.Keys.Bank, Server: server, Shard: cluster.Shard, Placement: table.Version(), Topology: *b.Topology.Founding(), Table: table}
}

// table returns the table that a shard has logged.
func (b *Bank) table(s shard.ID) txn.Table { return b.Keys.SignTable(b.states[s].Table().Splits()) }

// adopt has a shard log a table if it is newer than its own.
func (b *Bank) adopt(s shard.ID, splits []shard.Split) {
	if len(splits) > len(b.states[s].Table().Splits()) {
		b.mustStep(s, ledger.Step{Kind: ledger.StepTable, Splits: splits})
	}
}

// takeTable serves a TableRequest.
func (b *Bank) takeTable(s shard.ID, m *wire.TableRequest, reply *wire.Reply) {
	if err := b.Keys.VerifyTable(&m.Table); err != nil {
		reply.Status, reply.Text = wire.StatusBadRequest, err.Error()
		return
	}
	b.adopt(s, m.Table.Splits)
	reply.Table = b.table(s)
}

// otherVersion reports whether a shard refuses a request for its version. Tests that send a request
// by hand may leave the version out.
func (b *Bank) otherVersion(s shard.ID, m wire.Message) bool {
	theirs, own := wire.HeaderOf(m).Placement, b.states[s].Version()
	switch m.(type) {
	case *wire.TableRequest:
		return false
	case *wire.FinishRequest:
		return theirs > own
	}
	return theirs != 0 && theirs != own
}

// logSplit carries out a plan that the parent has accepted. The child replays the parent's log.
func (b *Bank) logSplit(plan ledger.Plan) {
	parent, child := plan.Split.Parent, plan.Split.Child
	grown, err := b.Topology.Grow(plan.Split)
	if err != nil {
		panic(fmt.Sprintf("sessiontest: %v", err))
	}
	members := ledger.Members{Voters: []uint64{raftID(b.Topology.Cluster(parent).Servers[0].ID)}}
	for _, s := range plan.Split.Servers {
		members.Learners = append(members.Learners, raftID(s.ID))
	}
	b.log(parent, func(st *ledger.State, index uint64) { st.ChangeMembers(index, 1, members) })
	b.mustStep(parent, ledger.Step{Kind: ledger.StepSplit, Plan: plan, Voters: members.Learners})

	b.Topology, b.Leaders[child] = grown, plan.Split.Servers[0].ID
	b.states[child] = ledger.New(child)
	b.states[child].SetLineage(ledger.Lineage(grown.Map(), child))
	for _, entry := range b.logs[parent] {
		b.log(child, entry)
	}
}

func raftID(s shard.ServerID) uint64 { return uint64(s)<<32 | 1 }

func (b *Bank) step(s shard.ID, step ledger.Step) ledger.Result {
	return b.apply(s, ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}})[0]
}

func (b *Bank) mustStep(s shard.ID, step ledger.Step) {
	if res := b.step(s, step); res.Code != ledger.ResultChanged {
		panic(fmt.Sprintf("sessiontest: %s refused step %d: %s, %s", s, step.Kind, res.Code, res.Reason))
	}
}
