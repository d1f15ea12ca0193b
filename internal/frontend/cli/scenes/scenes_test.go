package scenes

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/trace"
)

// stage is a bank whose events a test writes.
type stage struct {
	*History
	t       *testing.T
	events  map[int][]trace.Event
	missed  map[int]uint64
	stopped map[int]string
}

func onStage(t *testing.T, test func(*stage)) {
	synctest.Test(t, func(t *testing.T) {
		s := &stage{t: t, events: map[int][]trace.Event{}, missed: map[int]uint64{}, stopped: map[int]string{}}
		s.History = NewHistory(s)
		test(s)
	})
}

func (s *stage) Topology() *shard.Topology { return shard.DefaultTopology() }
func (s *stage) Condition(n int) string    { return s.stopped[n] }

func (s *stage) ReadTrace(_ context.Context, n int, from trace.Cursor) (trace.Page, error) {
	if s.stopped[n] != "" {
		return trace.Page{}, context.Canceled
	}
	first := max(from.Next, s.missed[n])
	return trace.Page{Events: s.events[n][first:], Missed: first - from.Next, Cursor: trace.Cursor{Next: uint64(len(s.events[n]))}}, nil
}

// record adds an event, and lets a millisecond of simulated time pass.
func (s *stage) record(server int, kind trace.Kind, m trace.Envelope, transfers ...trace.Transfer) {
	s.events[server] = append(s.events[server], trace.Event{
		TimeNs: time.Now().UnixNano(), Server: server, Kind: kind, Envelope: m, Transfers: transfers, Count: len(transfers),
		State: trace.State{Role: "leader", Commit: m.Index + 1},
	})
	<-time.After(time.Millisecond)
}

func (s *stage) request(server int, m trace.Message, id string) {
	s.record(server, trace.Received, trace.Envelope{Message: m}, trace.Transfer{ID: id})
}

func (s *stage) want(action int, want string) {
	s.t.Helper()
	<-time.After(time.Second)
	var steps []string
	for _, step := range s.Report(s.t.Context(), action).Scene.Steps {
		text := step.Label
		if step.To != nil {
			text += fmt.Sprint(" to ", step.To)
		}
		if step.Lost != nil {
			text += fmt.Sprint(" lost ", step.Lost)
		}
		steps = append(steps, text+strings.Repeat(" again", step.Repeats))
	}
	if got := strings.Join(steps, "; "); got != want {
		s.t.Errorf("action %d:\n got %s\nwant %s", action, got, want)
	}
}

func TestOverlappingTransfersKeepTheirOwnSteps(t *testing.T) {
	onStage(t, func(s *stage) {
		end := s.Begin(Action{Pays: true})
		s.request(1, trace.Prepare, "first")
		s.request(7, trace.TransferRequest, "background")
		s.Ignore("background")
		end("")
		end = s.Begin(Action{Pays: true})
		s.request(4, trace.Prepare, "second")
		s.request(1, trace.Finish, "first")
		end("")
		s.request(4, trace.Finish, "second")
		s.want(1, "PREPARE to [1]; FINISH to [1]")
		s.want(2, "PREPARE to [4]; FINISH to [4]")
	})
}

func TestTransferDuringAnotherHasItsOwnScene(t *testing.T) {
	// An action of the page has an id, and one of the shell has none.
	for _, ids := range [][2]string{{"first", "second"}, {"", "second"}, {"first", ""}} {
		onStage(t, func(s *stage) {
			// The first transfer waits for a cluster, and is sent while the second runs.
			endFirst := s.Begin(Action{Pays: true, ID: ids[0]})
			<-time.After(time.Millisecond)
			endSecond := s.Begin(Action{Pays: true, ID: ids[1]})
			s.request(4, trace.Prepare, "second")
			s.request(1, trace.Prepare, "first")
			endSecond("")
			s.request(2, trace.Prepare, "first")
			endFirst("")

			s.want(1, "PREPARE to [1]; PREPARE to [2]")
			s.want(2, "PREPARE to [4]")
		})
	}
}

func TestShellResolvesAnEarlierTransferOfThePage(t *testing.T) {
	onStage(t, func(s *stage) {
		s.Begin(Action{Pays: true, ID: "x"})("UNKNOWN")
		end := s.Begin(Action{Pays: true})
		s.request(1, trace.Inquire, "x")
		end("")

		s.want(2, "INQUIRE to [1]")
		require.True(s.t, s.scene(1).Unsent)
	})
}

func TestRetriesAreFoldedUnlessTheirResultDiffers(t *testing.T) {
	onStage(t, func(s *stage) {
		s.Begin(Action{})("")
		for range 3 {
			s.record(1, trace.Sent, trace.Envelope{Message: trace.PreVote, Peer: 2})
			s.record(1, trace.Sent, trace.Envelope{Message: trace.PreVote, Peer: 3})
		}
		s.record(2, trace.Received, trace.Envelope{Message: trace.PreVote, Peer: 1})
		s.want(1, "pre-vote? to [2 3] lost [2 3] again; pre-vote? to [2 3] lost [3]")
	})
}

func TestCopiesAreOneArrowDespiteAReplyBetweenThem(t *testing.T) {
	onStage(t, func(s *stage) {
		s.Begin(Action{})("")
		s.record(1, trace.Sent, trace.Envelope{Message: trace.RequestVote, Peer: 2})
		s.record(1, trace.Sent, trace.Envelope{Message: trace.PreVote, Peer: 2, Reply: true})
		s.record(1, trace.Sent, trace.Envelope{Message: trace.RequestVote, Peer: 3})
		s.want(1, "RequestVote to [2 3] lost [2 3]; pre-vote: yes to [2] lost [2]")
	})
}

func TestCommitPointIsTheLastClustersVote(t *testing.T) {
	onStage(t, func(s *stage) {
		yes := trace.Transfer{ID: "x", Row: "prepare", State: "prepared", Participants: 2}
		s.Begin(Action{})("")
		s.record(1, trace.Committed, trace.Envelope{Index: 4}, yes)
		s.record(2, trace.Committed, trace.Envelope{Index: 4}, yes) // the same cluster
		s.Begin(Action{})("")
		s.record(4, trace.Committed, trace.Envelope{Index: 6}, yes)
		s.record(5, trace.Committed, trace.Envelope{Index: 6}, yes)
		s.want(1, "commits 5; commits 5")
		s.want(2, "commits 7; the transfer is committed; commits 7")
	})
}

func TestEventsAreCollectedBeforeAKill(t *testing.T) {
	onStage(t, func(s *stage) {
		s.Begin(Action{Pays: true})
		s.request(1, trace.Prepare, "x")
		_ = s.Fault(s.t.Context(), "killed", "", func() error {
			s.stopped[1] = "killed"
			return nil
		})
		_ = s.Fault(s.t.Context(), "failed", "", func() error { return context.Canceled })
		s.want(1, "PREPARE to [1]; killed")
	})
}

func TestEverySceneInAGapReportsMissingEvents(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, id := range []string{"overwritten", "kept"} {
			end := s.Begin(Action{Pays: true})
			s.request(1, trace.Prepare, id)
			end("")
		}
		s.missed[1] = 1
		s.want(1, "gap in the record of server 1")
		s.want(2, "gap in the record of server 1; PREPARE to [1]")
	})
}

func TestHistoryAndScenesAreBounded(t *testing.T) {
	onStage(t, func(s *stage) {
		for range maxActions + 1 {
			s.Begin(Action{Pays: true})
		}
		for i := range maxEvents + 1 {
			s.request(1, trace.Prepare, fmt.Sprint(i))
		}
		r := s.Report(s.t.Context(), 0)
		require.Len(s.t, s.History.events, maxEvents)
		require.Len(s.t, r.Actions, 1)

		// The scene is shortened, and begins with a gap.
		steps := r.Scene.Steps
		require.Len(s.t, steps, maxSteps)
		require.True(s.t, r.Scene.Shortened)
		require.Equal(s.t, Gap, steps[0].Style)
	})
}
