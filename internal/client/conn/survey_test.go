package conn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A rejected token is more useful to report than a cluster that is down.
func TestSilentPrefersAnAuthorisationError(t *testing.T) {
	bank := shard.DefaultTopology()
	of := func(cluster int, err error) Answers[int] {
		return Answers[int]{&bank.Clusters[cluster], []Answer[int]{{Err: err}, {Err: ErrUnavailable}}}
	}
	for _, x := range []struct {
		first, second error
		want          string
	}{
		{nil, nil, ""}, {nil, ErrUnavailable, api.CodeUnavailable}, {ErrUnavailable, Unauthorised("no token", "open"), api.CodeUnauthorised}, {nil, Unauthorised("no token", "open"), api.CodeUnauthorised},
	} {
		got := Silent([]Answers[int]{of(0, x.first), of(1, x.second)}, "status")
		require.Equal(t, x.want == "", got == nil)
		if got != nil {
			require.Equal(t, x.want, got.Code)
		}
	}
}

func TestAWaitingServerSaysWhy(t *testing.T) {
	waiting := &session.Result{Server: 1, Reply: &wire.Reply{Status: wire.StatusNotReady, Text: "server 1 is waiting for servers 2 and 3 of C1"}}
	e, detail := refusal(waiting, ""), failureDetail(waiting)
	require.Equal(t, api.CauseNotServing, e.Cause)
	require.Equal(t, "server 1 is waiting for servers 2 and 3 of C1", detail)
}
