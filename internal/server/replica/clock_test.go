package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestLeaderReportsTimeAhead(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	leader := b.replicas[b.leader(1)]

	// With correct clocks, there is nothing to report.
	before := leader.status()
	require.Zero(t, before.TimeAheadNs)
	require.Zero(t, before.ClockJumpNs)

	// The log gets an entry from an hour ahead, and the clock then jumps back by that hour.
	const hourNs = 3600e9
	fromTheFuture := &ledger.Entry{TimeNs: hourNs, Commands: []ledger.Command{{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{id(1)}}}}
	require.NoError(t, leader.Group.Propose(ledger.EncodeEntry(fromTheFuture)))
	b.settle()
	leader.SetClock(int64(leader.Group.Now()), -hourNs)

	// The status and the metrics report both.
	s, f := leader.status(), leader.Metrics()
	require.GreaterOrEqual(t, s.TimeAheadNs, int64(hourNs-1e9))
	require.Equal(t, int64(-hourNs), s.ClockJumpNs)
	require.Equal(t, s.TimeAheadNs, f.TimeAheadNs)
	require.Equal(t, s.ClockJumpNs, f.ClockJumpNs)
}
