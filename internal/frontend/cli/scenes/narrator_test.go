package scenes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/server/trace"
)

func TestTwoWinnersOfOneNumberLeadDifferentTerms(t *testing.T) {
	onStage(t, func(s *stage) {
		// Two servers of C1 win terms that differ only in their hidden part. C2 has its own terms.
		s.Begin(Action{})()
		s.add(trace.Event{Server: 1, Kind: trace.Changed, State: trace.State{Role: "leader", Term: 2, WholeTerm: 1<<24 + 2}})
		s.add(trace.Event{Server: 2, Kind: trace.Changed, State: trace.State{Role: "leader", Term: 2, WholeTerm: 5<<24 + 2}})
		s.add(trace.Event{Server: 4, Kind: trace.Changed, State: trace.State{Role: "leader", Term: 2, WholeTerm: 9<<24 + 2}})

		// The sentences tell them apart.
		steps := s.scene(1).Steps
		require.Contains(s.t, steps[0].Sentence, "leader of term 2.")
		require.Contains(s.t, steps[1].Sentence, "leader of term 2b. That is not the earlier term 2")
		require.Contains(s.t, steps[2].Sentence, "leader of term 2.")

		// So do the servers' states, at that step and now.
		require.Equal(s.t, "b", steps[1].Changed[0].TermSuffix)
		now := s.Report(s.t.Context(), 1).Servers
		require.Empty(s.t, now[0].TermSuffix)
		require.Equal(s.t, "b", now[1].TermSuffix)
	})
}

func TestEachTransferOfAnEntryIsDecided(t *testing.T) {
	onStage(t, func(s *stage) {
		// One entry commits a transfer and refuses another.
		s.Begin(Action{})()
		s.add(commitEvent(1, 1,
			trace.Transfer{ID: "a", Movement: "1 → 2: 3", Row: "intra", State: "committed"},
			trace.Transfer{ID: "b", Movement: "5 → 6: 99", Row: "intra", State: "aborted", Reason: "insufficient_funds"}))

		s.want(1, "commits 1; the transfer 1 → 2: 3 is committed; the transfer 5 → 6: 99 is aborted")
		require.Contains(s.t, s.scene(1).Steps[0].Sentence, "C1 moves the money of the transfer 1 → 2: 3 and refuses the transfer 5 → 6: 99.")
	})
}

func TestSceneOfATransferOutlastsItsRetry(t *testing.T) {
	onStage(t, func(s *stage) {
		// The id is sent again before the first request's FINISH is committed.
		end := s.Begin(Action{Pays: true})
		s.request(1, trace.Prepare, "x")
		end()
		end = s.Begin(Action{Pays: true})
		s.record(1, trace.Received, trace.Envelope{Message: trace.Prepare}, trace.Transfer{ID: "x", Repeated: true})
		s.add(commitEvent(1, 2, result("commit", "committed")))
		s.request(2, trace.Inquire, "x")
		end()

		// The first scene goes on until its money has moved, and the second does not claim that.
		s.want(1, "PREPARE to [1]; PREPARE again to [1]; commits 2")
		require.Contains(s.t, s.scene(2).Steps[1].Sentence, "That completes the first request")
	})
}
