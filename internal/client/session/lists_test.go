package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// lister sends lists to a cluster whose leader answers them only when the test says so. The leader
// answers probes after tripTicks, and sends keepalives unless it is silent.
type lister struct {
	*Engine
	leader, silent shard.ServerID
	tripTicks      uint64
	replies        map[uint64][]func() // by the tick at which they arrive
	sent           []sentList
	results        map[OpID]Result
	reader         string                          // of the next lists
	editReply      func(wire.Message, *wire.Reply) // changes the leader's replies; may be nil
}

type sentList struct {
	to      shard.ServerID
	request uint64
}

const testWindow = 4

func newLister() *lister {
	l := &lister{Engine: New(Options{Topology: smallBank()}), replies: map[uint64][]func(){}, results: map[OpID]Result{}}
	l.leader = smallBank().Clusters[0].Servers[0].ID
	l.probe(l.cluster(1))
	l.Flush()
	for _, s := range smallBank().Clusters[0].Servers {
		l.ConnUp(s.ID)
	}
	l.run(20)
	l.cluster(1).lists.tripTicks = nil
	return l
}

// ask starts some lists of one kind, and returns their operations.
func (l *lister) ask(n int, w query.Window) (ops []OpID) {
	for range n {
		ops = append(ops, l.Call(Call{Shard: 1, Window: w, Reader: l.reader, Build: func(h wire.Header) wire.Message { return &wire.QueryRequest{Header: h} }}))
	}
	l.flush()
	return ops
}

func (l *lister) askLists(n int) []OpID { return l.ask(n, query.Window{Kind: 1, Size: testWindow}) }

func (l *lister) flush() {
	out := l.Flush()
	for _, done := range out.Dones {
		l.results[done.Op] = done.Result
	}
	for _, send := range out.Sends {
		for _, m := range send.Messages {
			reply := &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusOK, Leader: l.leader}
			if send.Server != l.leader {
				reply.Status = wire.StatusNotLeader
			} else if wire.TypeOf(m) == wire.TypeQuery {
				l.sent = append(l.sent, sentList{send.Server, reply.Request})
				continue
			} else if l.editReply != nil {
				l.editReply(m, reply)
			}
			if send.Server != l.silent {
				at := l.now + l.tripTicks
				l.replies[at] = append(l.replies[at], func() { l.StepReply(send.Server, reply) })
			}
		}
	}
}

func (l *lister) run(ticks uint64) {
	for range ticks {
		l.flush()
		for _, deliver := range l.replies[l.now] {
			deliver()
		}
		if l.leader != l.silent {
			l.StepReply(l.leader, &wire.Reply{Status: wire.StatusOK, Leader: l.leader})
		}
		l.Tick()
	}
	l.flush()
}

func (l *lister) answer(i int) {
	l.StepReply(l.sent[i].to, &wire.Reply{Request: l.sent[i].request, Status: wire.StatusOK, Leader: l.leader})
	l.flush()
}

func TestReplyFreesAPlaceForTheNextList(t *testing.T) {
	l := newLister()
	l.askLists(10)
	l.run(100)
	require.Len(t, l.sent, testWindow)

	l.answer(0)
	require.Len(t, l.sent, testWindow+1)
}

func TestFullWindowDelaysNoOtherCall(t *testing.T) {
	l := newLister()
	l.askLists(10)
	l.ask(1, query.Window{Kind: 2, Size: testWindow})
	l.ask(100, query.Window{})
	require.Len(t, l.sent, testWindow+1+100)
}

func TestHangUpKeepsItsPlaceUntilTheDeadline(t *testing.T) {
	l := newLister()
	for _, op := range l.askLists(2 * testWindow) {
		l.Abandon(op)
	}
	l.run(l.o.DeadlineTicks / 2)
	l.askLists(1)
	l.run(l.o.DeadlineTicks/2 - 1)
	require.Len(t, l.sent, testWindow)

	// The lists that were abandoned while they waited are never sent.
	l.run(l.o.AnswerTicks)
	require.Len(t, l.sent, testWindow+1)
}

func TestWaitingListKeepsItsDeadline(t *testing.T) {
	l := newLister()
	ops := l.askLists(testWindow + 1)
	l.run(l.o.DeadlineTicks)
	require.Len(t, l.results, len(ops))
	require.Equal(t, "C1 is slow, and other lists of this client are waiting for it", l.results[ops[testWindow]].Detail)
}

func TestListsOfASilentLeaderKeepNoPlaces(t *testing.T) {
	for name, hangUp := range map[string]bool{"their callers wait": false, "their callers have hung up": true} {
		t.Run(name, func(t *testing.T) {
			l := newLister()
			for _, op := range l.askLists(testWindow) {
				if hangUp {
					l.Abandon(op)
				}
			}
			l.askLists(testWindow)
			l.silent = l.leader
			l.leader++
			l.run(2*l.o.AnswerTicks + 20)
			require.Len(t, l.sent, 2*testWindow)
			require.Equal(t, l.leader, l.sent[testWindow].to)
		})
	}
}

func TestLostConnectionFreesItsPlaces(t *testing.T) {
	l := newLister()
	l.askLists(10)
	l.ConnDown(l.leader, "reset")
	l.leader++
	l.run(30)
	require.Len(t, l.sent, 2*testWindow)
}

func TestWindowFollowsTheRoundTrip(t *testing.T) {
	l := newLister()
	l.tripTicks = 8
	l.askLists(100)
	l.run(tripEveryTicks - 1)
	require.Len(t, l.sent, 8*testWindow)

	// One short round trip shows that the leader was only slow.
	l.tripTicks = 0
	l.run(2)
	l.answer(0)
	require.Len(t, l.sent, 8*testWindow)
}

func TestWindowDoesNotGrowForATripThatSpansOneTick(t *testing.T) {
	l := newLister()
	l.tripTicks = 1
	l.askLists(100)
	l.run(tripEveryTicks - 1)
	require.Len(t, l.sent, testWindow)
}

// askFor starts some lists of one reader.
func (l *lister) askFor(reader string, n int) []OpID {
	l.reader = reader
	return l.askLists(n)
}

// lastSent returns the operation of the newest list in flight.
func (l *lister) lastSent() OpID {
	return l.requests.Get(l.sent[len(l.sent)-1].request).items[0].op.id
}

func TestReadersTakeTurns(t *testing.T) {
	l := newLister()
	greedy := l.askFor("greedy", 100)[testWindow:]
	modest := l.askFor("modest", 2)
	for i, want := range []OpID{greedy[0], modest[0], greedy[1], modest[1], greedy[2], greedy[3]} {
		l.answer(i)
		require.Equal(t, want, l.lastSent(), "place %d", i)
	}
}

func TestListWithTooLittleTimeIsPassedOver(t *testing.T) {
	for _, reader := range []string{"early", "another"} {
		t.Run("for a list of "+reader, func(t *testing.T) {
			l := newLister()
			late := l.askFor("early", 2*testWindow+1)[2*testWindow]

			// Lists take 1 s, so a third round might end after the deadline.
			l.run(100)
			for i := range testWindow {
				l.answer(i)
			}
			fresh := l.askFor(reader, 1)[0]
			l.run(100)
			l.answer(testWindow)
			require.Equal(t, fresh, l.lastSent())

			l.run(100)
			require.Equal(t, txn.DecidedUnavailable, l.results[late].Decision)
			require.Nil(t, l.results[late].Reply)
		})
	}
}

func TestListsAreSentAfterAStallHoweverLittleTimeTheyHave(t *testing.T) {
	l := newLister()
	ops := l.askLists(50)
	l.run(l.o.DeadlineTicks - 10)
	for i := range ops {
		l.answer(i)
	}
	for _, op := range ops {
		require.NotNil(t, l.results[op].Reply)
	}
}

func TestWindowShrinksForASlowLeaderAndRecovers(t *testing.T) {
	l := newLister()
	l.askLists(testWindow)
	l.run(l.o.DeadlineTicks + l.o.AnswerTicks)

	// No list was answered in time, so fewer are sent.
	l.askLists(100)
	require.Len(t, l.sent, testWindow+1)

	// Each prompt answer adds a place.
	for i := range testWindow - 1 {
		l.answer(testWindow + i)
	}
	require.Equal(t, testWindow, l.cluster(1).lists.windows[0].inFlight)
}

func TestListThatIsSentLateKeepsItsPlaceBeyondItsDeadline(t *testing.T) {
	l := newLister()
	l.askLists(2 * testWindow)
	l.run(100)
	for i := range testWindow {
		l.answer(i)
	}
	l.run(l.o.DeadlineTicks - 10)
	l.askLists(1)
	require.Len(t, l.sent, 2*testWindow)
}
