package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestEmptyAddedServersDoNotShowThatTheirClusterIsNew(t *testing.T) {
	f := newTestBootstrapper(1, 11, nil, func(o *BootstrapOptions) {
		withOtherCluster(o)
		o.Others[0].Added = []shard.ServerID{5, 6}
	})
	f.Step(5, &wire.GreetReply{Shard: 2, State: wire.GreetEmpty})
	f.Step(6, &wire.GreetReply{Shard: 2, State: wire.GreetEmpty})
	require.Len(t, f.WaitingForClusters(), 1, "it does not wait for the only server of C2 that has data")
}

// A cluster's only voter must start with a fresh term even if its learners answer. It can elect
// itself, so they cannot keep it from using a term twice.
func TestPendingServersDoNotVouchForATerm(t *testing.T) {
	f := newTestBootstrapper(1, 11, founding[:1], func(o *BootstrapOptions) { o.Added = []shard.ServerID{2, 3} })
	for _, s := range f.options.Added {
		f.Step(s, &wire.ProbeReply{Shard: 1, Server: s, State: wire.ReplicaInitialised, About: founding[0], Verdict: wire.VerdictOK, Lead: founding[0], Term: 5})
	}
	require.NotNil(t, f.StartHardState(f.options.Log, 1), "it begins without a fresh term")
}

func TestNewMemberIgnoresALateVerdictOnItsEmptyDirectory(t *testing.T) {
	self := &wire.Probe{Shard: 1, Server: 4, State: wire.ReplicaInitialised, Founding: founding}
	err := verdictError(self, &wire.ProbeReply{Server: 5, Verdict: wire.VerdictNotMember, Founding: founding})
	require.NoError(t, err)
}
