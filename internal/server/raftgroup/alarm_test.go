package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// withCommittedLog gives a Bootstrapper a log whose last entry is known to be committed.
func withCommittedLog(last uint64, term uint64) func(*BootstrapOptions) {
	return func(o *BootstrapOptions) {
		l := newMemoryLog()
		var entries []*raftpb.Entry
		for i := range last {
			entries = append(entries, &raftpb.Entry{Index: new(i + 1), Term: &term})
		}
		if err := l.Append(&raftpb.HardState{Term: &term, Commit: &last}, entries); err != nil {
			panic(err)
		}
		o.Log = l
	}
}

func TestStartRaisesAlarmIfAMajorityLacksCommittedEntries(t *testing.T) {
	for name, c := range map[string]struct {
		second, third uint64 // the last index of servers 2 and 3; 0: the server is down
		want          bool
	}{
		"all up to date":         {second: 9, third: 9},
		"one behind":             {second: 9, third: 5},
		"two behind":             {second: 5, third: 6, want: true},
		"one behind, one silent": {second: 5},
		"both silent":            {},
	} {
		t.Run(name, func(t *testing.T) {
			// Server 1 has committed entry 9, in term 3.
			fs := bootstrappers{1: newTestBootstrapper(1, 11, founding, withCommittedLog(9, 3))}
			if c.second > 0 {
				fs[2] = newTestBootstrapper(2, 12, founding, withCommittedLog(c.second, 3))
			}
			if c.third > 0 {
				fs[3] = newTestBootstrapper(3, 13, founding, withCommittedLog(c.third, 3))
			}
			fs.tick(verdictTicks + 1)
			_, ok := fs[1].Done()
			require.True(t, ok, "does not begin")
			require.Equal(t, c.want, fs[1].Alarm() != "", "alarm %q", fs[1].Alarm())

			// It starts in a fresh term, with its count of elections and its commit index.
			hs := fs[1].StartHardState(fs[1].options.Log, 5)
			require.Greater(t, hs.GetTerm(), uint64(3))
			require.Equal(t, uint64(3), Elections(hs.GetTerm()))
			require.Equal(t, uint64(9), hs.GetCommit())
		})
	}
}

// A server that has replaced a voter never acknowledged that voter's entries, so its shorter log is
// no evidence of lost data.
func TestReplacementDoesNotCountAsLackingAnEntry(t *testing.T) {
	fs := bootstrappers{
		1: newTestBootstrapper(1, 11, founding, withCommittedLog(9, 3)),
		2: newTestBootstrapper(2, 12, founding, withCommittedLog(5, 3)),
		3: newTestBootstrapper(3, 99, founding, withCommittedLog(5, 3)), // server 3 voted as incarnation 13
	}
	fs.tick(verdictTicks + 1)
	require.Empty(t, fs[1].Alarm())
}

// withOtherCluster adds cluster C2, on servers 4 to 6. An empty Bootstrapper must ask it before
// founding its own cluster.
func withOtherCluster(o *BootstrapOptions) {
	o.Others = []shard.Cluster{{Shard: 2, Servers: []shard.Server{{ID: 4}, {ID: 5}, {ID: 6}}}}
}

func TestEmptyClusterAsksTheOthers(t *testing.T) {
	empty := func() *wire.GreetReply { return &wire.GreetReply{Shard: 2, State: wire.GreetEmpty} }
	answer := func(w ledger.Witness) *wire.GreetReply {
		return &wire.GreetReply{Shard: 2, State: wire.GreetAnswered, Witness: w}
	}
	for name, c := range map[string]struct {
		replies map[shard.ServerID]*wire.GreetReply
		opens   bool
		refused bool
	}{
		"silence":                     {},
		"one is empty":                {replies: map[shard.ServerID]*wire.GreetReply{4: empty()}},
		"a majority is empty":         {replies: map[shard.ServerID]*wire.GreetReply{4: empty(), 6: empty()}, opens: true},
		"leader remembers a greeting": {replies: map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1, GreetedIn: 7})}, refused: true},
		"leader remembers an entry":   {replies: map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1, Newest: ledger.EntryID{Index: 3, Term: 1}})}, refused: true},
		"leader has no record":        {replies: map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1})}, opens: true},
		"reply from a follower":       {replies: map[shard.ServerID]*wire.GreetReply{5: {Shard: 2, State: wire.GreetNotLeader, Leader: 6}}},
	} {
		t.Run(name, func(t *testing.T) {
			// All three servers of C1 are empty, and keep getting these replies from C2.
			fs := bootstrappers{
				1: newTestBootstrapper(1, 11, nil, withOtherCluster),
				2: newTestBootstrapper(2, 12, nil, withOtherCluster),
				3: newTestBootstrapper(3, 13, nil, withOtherCluster),
			}
			for range 2 * lossTicks {
				for from, m := range c.replies {
					for _, f := range fs {
						f.Step(from, m)
					}
				}
				fs.tick(1)
			}

			// Each founds the cluster, is refused, or keeps waiting for C2.
			for s, f := range fs {
				_, opens := f.Done()
				require.Equal(t, c.opens, opens, "server %s", s)
				require.Equal(t, c.refused, f.Refused() != nil, "server %s", s)
				if !c.opens && !c.refused {
					require.Equal(t, []shard.ID{2}, f.WaitingForClusters(), "server %s", s)
				}
			}
		})
	}
}

// --force-bootstrap skips other clusters that do not answer. It does not overrule one that
// remembers this cluster.
func TestForceDoesNotOverrideAClusterThatRemembers(t *testing.T) {
	for name, knows := range map[string]bool{"silent": false, "remembers": true} {
		force := func(o *BootstrapOptions) { withOtherCluster(o); o.Force = true }
		fs := bootstrappers{1: newTestBootstrapper(1, 11, nil, force)}
		for range forceTicks + lossTicks + 5 {
			if knows {
				fs[1].Step(5, &wire.GreetReply{Shard: 2, State: wire.GreetAnswered, Witness: ledger.Witness{Shard: 1, GreetedIn: 7}})
			}
			fs.tick(1)
		}
		_, opens := fs[1].Done()
		require.Equal(t, !knows, opens, name)
		require.Equal(t, knows, fs[1].Refused() != nil, name)
	}
}

// The applied state still has the terms of the entries that were compacted out of the log.
func TestMissingEntriesAreDetectedAfterCompaction(t *testing.T) {
	l, s := newMemoryLog(), ledger.New(1)

	// Entries 1 to 10 have term 3, and 11 to 20 have term 4. The first 15 are compacted.
	var entries []*raftpb.Entry
	for i := range uint64(20) {
		term := 3 + i/10
		entries = append(entries, &raftpb.Entry{Index: new(i + 1), Term: &term})
		s.Skip(i+1, term)
	}
	require.NoError(t, l.Append(nil, entries))
	require.NoError(t, l.Compact(15))
	h := diskState{l, s}
	for _, c := range []struct {
		entry ledger.EntryID
		lacks bool
	}{
		{ledger.EntryID{Index: 5, Term: 3}, false},
		{ledger.EntryID{Index: 5, Term: 4}, true},
		{ledger.EntryID{Index: 12, Term: 3}, true},
		{ledger.EntryID{Index: 20, Term: 4}, false},
		{ledger.EntryID{Index: 21, Term: 4}, true},
		{ledger.EntryID{}, false},
	} {
		require.Equal(t, c.lacks, h.lacks(c.entry), "entry %+v", c.entry)
	}
}
