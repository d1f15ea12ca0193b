package scenes

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/server/trace"
)

var (
	leader   = trace.State{Role: "leader", Term: 3, WholeTerm: 3, Commit: 4}
	prepared = []trace.Entry{{Index: 5, Term: 3, Kind: trace.PrepareEntry, IDs: []string{"x"}}}
)

// appendEvent is server 7's AppendEntries with the PREPARE of the transfer x.
func appendEvent(to int) trace.Event {
	envelope := trace.Envelope{Message: trace.AppendEntries, Peer: to, Term: 3, Index: 4, IndexTerm: 2, LeaderCommit: 4}
	return trace.Event{Server: 7, Kind: trace.Sent, State: leader, Envelope: envelope, Entries: prepared}
}

// receipt returns the event in which a message arrives.
func receipt(sent trace.Event) trace.Event {
	e := trace.Event{Server: sent.Peer, Kind: trace.Received, Envelope: sent.Envelope, Entries: sent.Entries}
	e.Peer = sent.Server
	return e
}

// stop kills or pauses a server. lastMoment runs after its events have been collected.
func (s *stage) stop(server int, condition string, lastMoment func()) {
	require.NoError(s.t, s.Fault(s.t.Context(), condition, "", func() error {
		lastMoment()
		s.stopped[server] = condition
		return nil
	}))
}

func fieldsOf(step *Step) string {
	words := []string{step.Message}
	for _, f := range step.Fields {
		words = append(words, f.Name+": "+f.Value)
	}
	return strings.Join(words, "; ")
}

func TestFollowerAcknowledgesInItsLastMoment(t *testing.T) {
	for _, condition := range []string{"killed", "paused"} {
		onStage(t, func(s *stage) {
			// Server 8 is gone, so entry 5 commits with the acknowledgement that server 9's record lacks.
			s.stop(8, "killed", func() {})
			<-time.After(time.Second)
			end := s.Begin(Action{Pays: true, ID: "x"})
			s.stop(9, condition, func() {
				s.add(appendEvent(8))
				s.add(appendEvent(9))
				ack := trace.Envelope{Message: trace.AppendEntries, Reply: true, Peer: 9, Term: 3, Index: 5}
				s.add(trace.Event{Server: 7, Kind: trace.Received, State: leader, Envelope: ack})
			})
			s.add(commitEvent(7, 5))
			end("")

			s.want(1, condition+"; append 5 to [8 9] lost [8]; ack 5 to [7]; commits 5")
			require.Contains(s.t, s.scene(1).Steps[1].Sentence, "The record of server 9 ends too early")
		})
	}
}

func TestLeaderAppendsInItsLastMoment(t *testing.T) {
	onStage(t, func(s *stage) {
		// Only a follower has recorded the transfer.
		end := s.Begin(Action{Pays: true, ID: "x"})
		s.stop(7, "killed", func() { s.add(receipt(appendEvent(8))) })
		end("")

		s.want(1, "killed; append 5 to [8]")
		require.False(s.t, s.scene(1).Unsent)
	})
}

func TestDelayedMessageIsNeverShownAsLost(t *testing.T) {
	onStage(t, func(s *stage) {
		preVote := trace.Event{Server: 7, Kind: trace.Sent, Message: trace.PreVote, Peer: 8}
		s.Begin(Action{Delays: true})
		s.add(preVote)
		s.want(1, "pre-vote? to [8]") // a second passes

		// It is sent again just before it arrives, and the copy takes as long.
		s.add(preVote)
		s.add(receipt(preVote))
		<-time.After(time.Second)
		s.add(receipt(preVote))

		s.want(1, "pre-vote? to [8] again")
		require.Contains(s.t, s.scene(1).Steps[0].Sentence, "It is delayed on its way to server 8.")
	})
}

func TestRefusedInquiryAgreesWithTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		log    []trace.Entry
		commit uint64
		want   string
	}{
		"no entry":    {nil, 4, "has no vote in its log"},
		"uncommitted": {prepared, 4, "has entry 5 (the PREPARE) in its log, but does not know whether it will be committed"},
		"committed":   {prepared, 5, "it is not the leader"},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				follower := trace.State{Role: "follower", Commit: c.commit}
				s.add(trace.Event{Server: 1, Kind: trace.Started, State: follower, Entries: c.log})
				s.Begin(Action{})("")
				reply := refusal("NOT_LEADER")
				reply.Message = trace.Inquire
				reply.State = follower
				s.add(reply)

				require.Contains(s.t, s.scene(1).Steps[0].Sentence, c.want)
			})
		})
	}
}

func TestMessagesHaveTheirFields(t *testing.T) {
	sent := func(envelope trace.Envelope, transfers ...trace.Transfer) trace.Event {
		return trace.Event{Server: 7, Kind: trace.Sent, Envelope: envelope, Transfers: transfers}
	}
	vote := trace.Envelope{Message: trace.Prepare, Reply: true}
	for want, e := range map[string]trace.Event{
		"AppendEntries; term: 3; prevLogIndex: 4; prevLogTerm: 2; entries: 5 (prepare, term 3); leaderCommit: 4": appendEvent(8),
		"AppendEntries reply; term: 3; success: no; prevLogIndex: 4": sent(
			trace.Envelope{Message: trace.AppendEntries, Reply: true, Peer: 8, Term: 3, Index: 4, Refusal: "rejected"}),
		"RequestVote; term: 3; candidateId: 7; lastLogIndex: 4; lastLogTerm: 2": sent(
			trace.Envelope{Message: trace.RequestVote, Peer: 8, Term: 3, Index: 4, IndexTerm: 2}),
		"RequestVote reply; term: 3; candidateId: 8; voteGranted: yes": sent(
			trace.Envelope{Message: trace.RequestVote, Reply: true, Peer: 8, Term: 3}),
		"PREPARE reply; id: x; verdict: YES": sent(vote, trace.Transfer{ID: "x", State: "prepared"}),
		"PREPARE reply; id: x; verdict: NO; reason: insufficient funds": sent(
			vote, trace.Transfer{ID: "x", State: "aborted", Reason: "insufficient_funds"}),
	} {
		onStage(t, func(s *stage) {
			s.Begin(Action{})("")
			s.add(e)
			require.Equal(s.t, want, fieldsOf(s.scene(1).Steps[0]))
		})
	}
}

func TestVoteIsSplitOnlyIfTheThirdServerCannotDecideIt(t *testing.T) {
	for name, c := range map[string]struct {
		condition string // of the third server
		winsLater bool
		topic     string
	}{
		"it is away":       {"killed", false, "Split vote"},
		"it may yet vote":  {"", false, "Fault"},
		"it votes at last": {"paused", true, "Election"},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				s.add(trace.Event{Server: 1, Kind: trace.Started})
				s.Begin(Action{Title: "Fault"})("")
				s.stop(1, c.condition, func() {})

				// Servers 2 and 3 refuse each other.
				for _, server := range []int{2, 3} {
					no := trace.Envelope{Message: trace.RequestVote, Reply: true, Peer: 5 - server, Term: 3, Refusal: "rejected"}
					s.add(trace.Event{Server: server, Kind: trace.Sent, State: trace.State{Role: "candidate", Term: 3, WholeTerm: 3}, Envelope: no})
				}
				if c.winsLater {
					s.add(trace.Event{Server: 2, Kind: trace.Changed, State: leader})
				}

				require.Equal(s.t, c.topic, s.scene(1).Topic)
			})
		})
	}
}
