package ledger

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func viaWeb(by string) Actor { return Actor{Via: "web", By: by} }

func openAtLevel(id shard.ID, level uint32) *machine {
	m := open(id, 1e6)
	m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(level)}})
	return m
}

// payAs makes a payment for each caller in one command, with consecutive ids.
func (m *machine) payAs(firstID uint64, callers ...string) {
	c := Command{Kind: CmdTransfer}
	for i, by := range callers {
		payment := transfer{id: firstID + uint64(i), from: 1, to: 2, amount: 1}.record()
		c.Add(&Command{Kind: CmdTransfer, Records: []Record{payment}, Actors: Actors{{Actor: viaWeb(by)}}})
	}
	m.do(c)
}

func wantActor(t *testing.T, s *State, id uint64, want Actor) {
	t.Helper()
	o, _ := s.Lookup(testID(id))
	require.Equal(t, want, s.ActorOf(&s.Rows(o.FinalPos, 1)[0]), "payment %d", id)
}

func TestFirstSenderIsTheActor(t *testing.T) {
	m := openAtLevel(1, LevelControls)
	callers := []string{"ann", "", strings.Repeat("ü ", MaxCallerBytes/3), "ann"}
	m.payAs(1, callers...)

	// Another caller retries two of the payments.
	rows := m.RowCount()
	m.payAs(1, "eve", "eve")
	require.Equal(t, rows, m.RowCount(), "a retry has written rows")
	m.transfer(transfer{id: 9, from: 1, to: 2, amount: 1}.record())

	// The first actors remain, also in a checkpoint and in a replay.
	for _, s := range []*State{m.State, viaCheckpoint(t, m.State), replayed(t, m.State, m.RowCount()).State()} {
		for i, by := range callers {
			wantActor(t, s, uint64(i+1), viaWeb(by))
		}
		wantActor(t, s, 9, Actor{})
	}
}

func TestNoActorBelowItsLevel(t *testing.T) {
	m := openAtLevel(1, LevelCorrections)
	m.payAs(1, "ann")
	wantActor(t, m.State, 1, Actor{})
}

func TestActorsAreWrittenAgainWhenOutOfReach(t *testing.T) {
	// Ann pays again after many rows, and once more after many other actors.
	callers := slices.Concat([]string{"ann"}, slices.Repeat([]string{"bob"}, linkPeriod), []string{"ann"})
	for i := range maxRecentActors {
		callers = append(callers, fmt.Sprint("user ", i))
	}
	m := openAtLevel(1, LevelControls)
	for first := 0; first < len(callers); first += 100 {
		m.payAs(uint64(first+1), callers[first:min(first+100, len(callers))]...)
	}

	// A restarted replica writes the same rows as one that kept running.
	restarted := &machine{State: viaCheckpoint(t, m.State), next: m.next}
	for _, replica := range []*machine{m, restarted} {
		replica.payAs(uint64(len(callers)+1), "user 0", "ann")
	}
	callers = append(callers, "user 0", "ann")
	require.Equal(t, restarted.RawRows(0, 1<<20), m.RawRows(0, 1<<20), "a restarted replica has written other rows")

	// Ann's name was written three times, Bob's twice, and each other name once.
	got, want := int(m.RowCount())-1-len(callers), 3+2+maxRecentActors
	require.Equal(t, want, got)

	// Every payment has the right actor.
	for _, s := range []*State{m.State, replayed(t, m.State, m.RowCount()).State()} {
		for i, by := range callers {
			wantActor(t, s, uint64(i+1), viaWeb(by))
		}
	}
}

func TestLostSideGetsTheActorOfTheOther(t *testing.T) {
	payer, payee := openAtLevel(1, LevelControls), openAtLevel(2, LevelControls)
	r := transfer{id: 1, from: 1, to: 11, amount: 5}.record()
	payer.do(Command{Kind: CmdPrepare, Records: []Record{r}, Digests: []Digest{DigestOf(r)}, Actors: Actors{{Actor: viaWeb("ann")}}})
	payer.finish(r, true, ShardFact{Shard: 2, Fact: FactYes})
	p := replayed(t, payee.State, payee.RowCount(), lostBy(payee.State, payer.State)...)
	require.NoError(t, p.End(1, nil))
	for _, s := range []*State{payer.State, p.State(), replayed(t, p.State(), p.State().RowCount()).State()} {
		wantActor(t, s, 1, viaWeb("ann"))
	}
}

func TestTokenCannotHideItsName(t *testing.T) {
	claims := Actors{{1, Actor{Via: "admin", By: "ann"}}, {2, Actor{Via: "admin"}}, {3, Actor{By: "web"}}, {4, Actor{}}}
	want := Actors{{0, viaWeb("")}, {1, viaWeb("ann")}, {2, viaWeb("")}}
	require.Equal(t, want, claims.Through("web"))
	require.Nil(t, claims.Through(""), "an open bank records no actor")
}
