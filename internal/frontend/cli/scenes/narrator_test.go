package scenes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/server/trace"
)

func TestTwoWinnersOfOneNumberLeadDifferentTerms(t *testing.T) {
	onStage(t, func(s *stage) {
		// Two servers of C1 win terms that differ only in their hidden part. C2 has its own terms.
		s.Begin(Action{})("")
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
		s.Begin(Action{})("")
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
		end("")
		end = s.Begin(Action{Pays: true})
		s.record(1, trace.Received, trace.Envelope{Message: trace.Prepare}, trace.Transfer{ID: "x", Repeated: true})
		s.add(commitEvent(1, 2, result("commit", "committed")))
		s.request(2, trace.Inquire, "x")
		end("")

		// The first scene goes on until its money has moved, and the second does not claim that.
		s.want(1, "PREPARE to [1]; PREPARE again to [1]; commits 2")
		require.Contains(s.t, s.scene(2).Steps[1].Sentence, "That completes the first request")
	})
}

// refusal returns server 1's refusal of the client's transfer x.
func refusal(status string) trace.Event {
	return trace.Event{
		Server: 1, Kind: trace.Sent, Count: 1, Transfers: []trace.Transfer{{ID: "x"}},
		Message: trace.TransferRequest, Reply: true, Refusal: status,
	}
}

func TestRefusalsDoNotLookLikeOutcomes(t *testing.T) {
	onStage(t, func(s *stage) {
		s.Begin(Action{})("")
		s.add(refusal("LOST"))
		s.add(refusal("NOT_LEADER"))
		s.add(refusal("NOT_READY"))

		s.want(1, "no longer leader to [0]; not leader to [0]; not ready to [0]")
		require.Contains(s.t, s.scene(1).Steps[0].Sentence, "A retry under the same id is safe.")
	})
}

func TestLateRefusalSaysThatTheOutcomeStands(t *testing.T) {
	for _, outcome := range []string{"committed", "aborted"} {
		onStage(t, func(s *stage) {
			// The new leader decides the transfer before the old one answers.
			s.Begin(Action{})("")
			s.add(commitEvent(2, 1, result("intra", outcome)))
			s.add(refusal("LOST"))

			sentence := s.scene(1).Steps[2].Sentence
			require.Contains(s.t, sentence, "The transfer is already "+outcome+", and this reply does not change that.")
			require.NotContains(s.t, sentence, "retry")
		})
	}
}

func TestHiddenPartOfATermIsMentionedOnlyIfItIsTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		newer     trace.State
		mentioned bool
	}{
		"after an election": {trace.State{Role: "follower", Term: 2, WholeTerm: 1<<24 + 2}, false},
		"after a restart":   {trace.State{Role: "follower", Term: 1, WholeTerm: 5<<24 + 1}, true},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				s.add(trace.Event{Server: 1, Kind: trace.Changed, State: trace.State{Role: "leader", Term: 1, WholeTerm: 1<<24 + 1}})

				// Server 2 has a newer term, and server 1 learns of it.
				s.Begin(Action{})("")
				no := trace.Envelope{Message: trace.PreVote, Peer: 1, Reply: true, Refusal: "rejected"}
				s.add(trace.Event{Server: 2, Kind: trace.Sent, State: c.newer, Envelope: no})
				s.add(trace.Event{Server: 1, Kind: trace.Changed, State: c.newer, TermRose: true})

				steps := s.scene(1).Steps
				require.Len(s.t, steps, 2)
				for _, step := range steps {
					require.Equal(s.t, c.mentioned, strings.Contains(step.Sentence, "hidden part"), step.Sentence)
				}
			})
		})
	}
}

func TestSceneLeavesOutOtherClientsTransfers(t *testing.T) {
	onStage(t, func(s *stage) {
		// The marketplace's order shares a log entry with the action's transfer.
		s.Ignore("order")
		end := s.Begin(Action{Title: "Transfer 1 2 3", Pays: true})
		s.request(1, trace.TransferRequest, "own")
		s.request(1, trace.TransferRequest, "order")
		s.add(commitEvent(1, 1,
			trace.Transfer{ID: "own", Movement: "1 → 2: 3", Row: "intra", State: "committed"},
			trace.Transfer{ID: "order", Movement: "5 → 6: 99", Row: "intra", State: "committed"}))
		end("COMMITTED")
		s.request(4, trace.TransferRequest, "from a form")

		// A form also pays after a fault.
		s.Begin(Action{Title: "Heal"})("")
		s.request(4, trace.TransferRequest, "from another form")

		s.want(1, "TRANSFER to [1]; commits 1; the transfer is committed")
		require.NotContains(s.t, s.scene(1).Steps[1].Sentence, "99")
		require.Equal(s.t, "COMMITTED", s.scene(1).Result)
		s.want(2, "")
		require.Equal(s.t, "Heal", s.scene(2).Topic)
	})
}

func TestOnlyAConfirmedCrashIsShown(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, crashes := range []bool{false, true} {
			end := s.Begin(Action{Pays: true, Crashes: true})
			s.record(1, trace.Closed, trace.Envelope{})
			if crashes {
				s.Crashed()
			}
			end("")
			s.Begin(Action{})("")
		}
		s.want(1, "")
		s.want(3, "the coordinator crashes")
	})
}

func TestTransferWithinAClusterIsExplainedWithoutVotes(t *testing.T) {
	onStage(t, func(s *stage) {
		transfer := trace.Transfer{ID: "x", State: "none"}
		s.Begin(Action{Pays: true})
		s.request(1, trace.TransferRequest, "x")
		s.record(1, trace.Sent, trace.Envelope{Message: trace.TransferRequest, Reply: true, Refusal: "BUSY"}, transfer)
		s.request(1, trace.Poison, "x")
		s.record(1, trace.Sent, trace.Envelope{Message: trace.Poison, Reply: true, Refusal: "NOT_LEADER"}, transfer)
		s.record(1, trace.Sent, trace.Envelope{Message: trace.Inquire, Reply: true}, transfer)

		steps := s.scene(1).Steps
		require.Len(s.t, steps, 5)
		for _, step := range steps {
			require.NotContains(s.t, step.Label+step.Sentence, "vote")
		}
	})
}
