package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
)

func TestLeaderReportsTimeAhead(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	leader := b.replicas[b.leader(1)]
	if s := leader.status(); s.TimeAheadNs != 0 || s.ClockJumpNs != 0 {
		t.Fatalf("with correct clocks: %+v", s)
	}
	const hourNs = 3600e9
	fromTheFuture := &ledger.Entry{TimeNs: hourNs, Commands: []ledger.Command{{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{id(1)}}}}
	if err := leader.Group.Propose(ledger.EncodeEntry(fromTheFuture)); err != nil {
		t.Fatal(err)
	}
	b.settle()
	leader.SetClock(int64(leader.Group.Now()), -hourNs)
	s, f := leader.status(), leader.Metrics()
	if s.TimeAheadNs < hourNs-1e9 || s.ClockJumpNs != -hourNs || f.TimeAheadNs != s.TimeAheadNs || f.ClockJumpNs != s.ClockJumpNs {
		t.Errorf("status %+v, metrics %+v; want the time an hour ahead, and the jump", s, f)
	}
}
