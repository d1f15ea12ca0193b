package scenes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/server/trace"
)

// add records an event, and lets a millisecond of simulated time pass.
func (s *stage) add(e trace.Event) {
	e.TimeNs = time.Now().UnixNano()
	e.Count = max(e.Count, len(e.Transfers))
	s.events[e.Server] = append(s.events[e.Server], e)
	<-time.After(time.Millisecond)
}

func (s *stage) scene(action int) *Scene {
	<-time.After(time.Second)
	return s.Report(s.t.Context(), action).Scene
}

// commitEvent is a leader's commit of one entry.
func commitEvent(server int, index uint64, results ...trace.Transfer) trace.Event {
	return trace.Event{
		Server: server, Kind: trace.Committed, Index: index - 1,
		State: trace.State{Role: "leader", Commit: index}, Transfers: results,
	}
}

// prepareEvent is a PREPARE of the transfer from 1 to 1001 at a server that has applied no entry.
func prepareEvent(server int, account trace.Account) trace.Event {
	return trace.Event{
		Server: server, Kind: trace.Received, Message: trace.Prepare,
		Transfers: []trace.Transfer{{ID: "x", Payer: 1, Payee: 1001}}, Accounts: []trace.Account{account},
	}
}

// with returns an event that has an account.
func with(e trace.Event, a trace.Account) trace.Event {
	a.Applied = e.State.Commit
	e.Accounts = []trace.Account{a}
	return e
}

// balances returns each step's accounts as "BALANCE EFFECT", or "?" for one without amounts.
func balances(scene *Scene) (steps []string) {
	for _, step := range scene.Steps {
		var accounts []string
		for _, a := range step.Accounts {
			text := "?"
			if a.Amounts != nil {
				text = strings.TrimSpace(a.Amounts.Balance + " " + a.Effect)
			}
			accounts = append(accounts, text)
		}
		steps = append(steps, strings.Join(accounts, ", "))
	}
	return steps
}

func payer(balance string) trace.Account {
	return trace.Account{Number: 1, Cluster: "C1", Balance: balance}
}

func result(row, state string) trace.Transfer {
	return trace.Transfer{ID: "x", Payer: 1, Payee: 1001, Row: row, State: state, Participants: 2}
}

func TestAccountsAreThoseOfTheMostAdvancedServer(t *testing.T) {
	onStage(t, func(s *stage) {
		// The leader of C1 votes and posts. A follower applies the vote only afterwards.
		s.Begin(Action{Pays: true})
		s.add(prepareEvent(1, payer("10")))
		s.add(prepareEvent(4, trace.Account{Number: 1001, Cluster: "C2", Balance: "20"}))
		s.add(with(commitEvent(1, 1, result("prepare", "prepared")), payer("10")))
		s.add(with(commitEvent(1, 2, result("commit", "committed")), payer("8")))
		s.add(with(commitEvent(2, 1, result("prepare", "prepared")), payer("10")))

		// The payee is shown before its cluster is asked, and the follower does not undo the outcome.
		require.Equal(s.t, []string{"10, 20", "10, 20", "10 reserved, 20", "8 moved, 20", "8 moved, 20"}, balances(s.scene(1)))
	})
}

func TestAmountsThatMayBeOutdatedAreNotShown(t *testing.T) {
	onStage(t, func(s *stage) {
		// A large batch may have changed the payer. Then a lagging follower gets a request.
		s.Begin(Action{Pays: true})
		s.add(prepareEvent(1, payer("10")))
		batch := commitEvent(1, 1)
		batch.Partial = true
		s.add(batch)
		s.add(prepareEvent(2, payer("10")))
		s.add(with(commitEvent(1, 2, result("prepare", "prepared")), payer("3")))

		// The payer is unknown until the leader records it again. No server has recorded the payee.
		require.Equal(s.t, []string{"10, ?", "?, ?", "?, ?", "3 reserved, ?"}, balances(s.scene(1)))
	})
}

func TestSceneWithManyAccountsShowsNone(t *testing.T) {
	onStage(t, func(s *stage) {
		// Three transfers have six accounts.
		s.Begin(Action{Pays: true})
		for i := range uint64(3) {
			transfer := trace.Transfer{ID: fmt.Sprint(i), Payer: 1 + i, Payee: 11 + i}
			s.record(1, trace.Received, trace.Envelope{Message: trace.TransferRequest}, transfer)
		}

		scene := s.scene(1)
		require.True(s.t, scene.TooManyAccounts)
		require.Empty(s.t, scene.Steps[0].Accounts)
	})
}
