package sim

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A statement lists the changes to one account, newest first, with the account's sums after each
// change. A server builds it from the history on its own disk, where each of an account's rows
// links to the previous row. A crash or a repair could break those links without changing any
// balance. At the end of the run, this file therefore reads whole statements from every up-to-date
// replica.

// statementsAreRight checks that every up-to-date replica can produce complete and correct
// statements from its own disk.
func (k *checker) statementsAreRight() {
	for _, t := range k.shards {
		for _, s := range k.w.serversOf(t.id) {
			if s.lost || !s.up || s.machine == nil {
				continue
			}
			if applied, _ := s.machine.State().Applied(); applied != uint64(len(t.entries)) {
				continue // a replica may lag if it never recovered from a fault
			}
			s.do(func() { // run as a turn, so that reading a damaged block can stop the server
				k.pastSettingsAreRight(t, s)
				k.cards.statementsAreRight(t, s)
				k.refundIndexIsRight(t, s.machine.State(), s.name())
				for _, a := range k.w.load.accounts {
					if m := t.model[a]; m != nil {
						k.statementIsRight(t, s, a, m)
					}
				}
			})
		}
	}
}

// statementIsRight checks one account's statement against the model, newest line first. The page
// size varies from 1 to 13 with the account number, to exercise the cursors.
func (k *checker) statementIsRight(t *shardTruth, s *server, a shard.Account, m *modelAccount) {
	left := m.points  // the points that the remaining, older lines must match
	last := uint64(0) // the log index of the previous line
	for from, n := (*ledger.Cursor)(nil), 1+int(a%13); ; {
		lines, next, err := s.machine.State().Statement(a, 0, from, n)
		if err != nil {
			k.w.fail(CheckModel, "%s, statement of account %s: %v", s.name(), a, err)
			return
		}
		for i := range lines {
			l := &lines[i]
			if truth := t.state.Rows(l.Row.Position, 1); len(truth) != 1 || truth[0] != l.Row {
				k.w.fail(CheckModel, "%s, statement of account %s: row %d is %+v, %s has %+v", s.name(), a, l.Row.Position, l.Row, t.id, truth)
				return
			}
			if l.Row.Index == last {
				continue // the model has only the sums at the end of each log entry
			}
			last = l.Row.Index
			now := l.After
			sums := point{index: last, in: now.CreditsPosted, out: now.DebitsPosted, incoming: now.CreditsPending, reserved: now.DebitsPending}
			if len(left) == 0 || left[len(left)-1] != sums {
				k.w.fail(CheckModel, "%s, statement of account %s: %+v, the model has %+v", s.name(), a, sums, left[max(0, len(left)-1):])
				return
			}
			left = left[:len(left)-1]
		}
		from = next
		if next == nil {
			break
		}
	}
	if len(left) > 0 {
		k.w.fail(CheckModel, "%s, statement of account %s: %d entries are missing, the newest of them %+v", s.name(), a, len(left), left[len(left)-1])
	}
}
