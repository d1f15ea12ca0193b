package raftgroup

import (
	"slices"
	"testing"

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
		"all up to date":         {9, 9, false},
		"one behind":             {9, 5, false},
		"two behind":             {5, 6, true},
		"one behind, one silent": {5, 0, false},
		"both silent":            {0, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			fs := bootstrappers{1: newTestBootstrapper(1, 11, founding, withCommittedLog(9, 3))}
			if c.second > 0 {
				fs[2] = newTestBootstrapper(2, 12, founding, withCommittedLog(c.second, 3))
			}
			if c.third > 0 {
				fs[3] = newTestBootstrapper(3, 13, founding, withCommittedLog(c.third, 3))
			}
			fs.tick(verdictTicks + 1)
			if _, ok := fs[1].Done(); !ok {
				t.Fatal("does not begin")
			}
			if got := fs[1].Alarm(); (got != "") != c.want {
				t.Errorf("alarm %q, want one: %v", got, c.want)
			}
			if hs := fs[1].StartHardState(fs[1].options.Log, 5); hs.GetTerm() <= 3 || Elections(hs.GetTerm()) != 3 || hs.GetCommit() != 9 {
				t.Errorf("begins with %v", hs)
			}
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
	if got := fs[1].Alarm(); got != "" {
		t.Errorf("alarm %q, want none", got)
	}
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
		"silence":                     {nil, false, false},
		"one is empty":                {map[shard.ServerID]*wire.GreetReply{4: empty()}, false, false},
		"a majority is empty":         {map[shard.ServerID]*wire.GreetReply{4: empty(), 6: empty()}, true, false},
		"leader remembers a greeting": {map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1, GreetedIn: 7})}, false, true},
		"leader remembers an entry":   {map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1, Newest: ledger.EntryID{Index: 3, Term: 1}})}, false, true},
		"leader has no record":        {map[shard.ServerID]*wire.GreetReply{5: answer(ledger.Witness{Shard: 1})}, true, false},
		"reply from a follower":       {map[shard.ServerID]*wire.GreetReply{5: {Shard: 2, State: wire.GreetNotLeader, Leader: 6}}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			fs := bootstrappers{1: newTestBootstrapper(1, 11, nil, withOtherCluster), 2: newTestBootstrapper(2, 12, nil, withOtherCluster), 3: newTestBootstrapper(3, 13, nil, withOtherCluster)}
			for range 2 * lossTicks {
				for from, m := range c.replies {
					for _, f := range fs {
						f.Step(from, m)
					}
				}
				fs.tick(1)
			}
			for s, f := range fs {
				_, opens := f.Done()
				if opens != c.opens || (f.Refused() != nil) != c.refused {
					t.Errorf("server %s: opens %v, refused %v", s, opens, f.Refused())
				}
				if w := f.WaitingForClusters(); !c.opens && !c.refused && !slices.Equal(w, []shard.ID{2}) {
					t.Errorf("server %s waits for %v, want C2", s, w)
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
		if _, opens := fs[1].Done(); opens == knows || (fs[1].Refused() != nil) != knows {
			t.Errorf("%s: opens %v, refused %v", name, opens, fs[1].Refused())
		}
	}
}

// The applied state still has the terms of the entries that were compacted out of the log.
func TestMissingEntriesAreDetectedAfterCompaction(t *testing.T) {
	l, s := newMemoryLog(), ledger.New(1)
	var entries []*raftpb.Entry
	for i := range uint64(20) {
		term := 3 + i/10
		entries = append(entries, &raftpb.Entry{Index: new(i + 1), Term: &term})
		s.Skip(i+1, term)
	}
	if err := l.Append(nil, entries); err != nil {
		t.Fatal(err)
	}
	if err := l.Compact(15); err != nil {
		t.Fatal(err)
	}
	h := diskState{l, s}
	for _, c := range []struct {
		entry ledger.EntryID
		lacks bool
	}{
		{ledger.EntryID{Index: 5, Term: 3}, false}, {ledger.EntryID{Index: 5, Term: 4}, true}, {ledger.EntryID{Index: 12, Term: 3}, true},
		{ledger.EntryID{Index: 20, Term: 4}, false}, {ledger.EntryID{Index: 21, Term: 4}, true}, {ledger.EntryID{}, false},
	} {
		if got := h.lacks(c.entry); got != c.lacks {
			t.Errorf("entry %+v: lacks it: %v", c.entry, got)
		}
	}
}
