package sim

import (
	"fmt"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
)

// This file decides when a run is over, and then starts the final checks. After the faults stop,
// the bank must settle: every shard has a leader, its healthy replicas have applied the whole log,
// no transfer is prepared, and no client is waiting. Only then can the checker compare the outcomes
// that clients received with the shards' lasting state. See "Phases of a run" in
// docs/internals/simulation.md.

// settled reports whether the bank has recovered from the faults and has no work left.
func (k *checker) settled() bool { return k.unsettled() == "" }

// unsettled describes what keeps the bank from being healthy and idle, or returns "" if nothing
// does.
func (k *checker) unsettled() string {
	out := k.unfinishedGrowth()
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	for _, t := range k.shards {
		// leaders counts the healthy leaders. led is set if a slow or flapping server leads, which
		// is acceptable when there is no healthy leader.
		leaders, led := 0, false
		for _, s := range k.w.serversOf(t.id) {
			switch {
			case s.lost:
				continue
			case s.trouble != "":
				led = led || s.trouble.canLead() && s.machine != nil && s.machine.Group.IsLeader()
				continue
			case !s.up || s.machine == nil:
				say("%s of %s is not serving", s.name(), t.id)
				continue
			}
			if s.machine.Group.IsLeader() {
				leaders++
			}
			if applied, _ := s.machine.State().Applied(); applied != uint64(len(t.entries)) {
				say("%s has applied %d of %d entries of %s", s.name(), applied, len(t.entries), t.id)
			}
		}
		if leaders != 1 && (leaders != 0 || !led) {
			say("%s has %d leaders", t.id, leaders)
		}
		if t.state.Genesis() == nil {
			say("%s has not applied GENESIS", t.id)
		}
		if n := t.state.PreparedCount(); n > 0 {
			say("%s has %d prepared transfers, the first of them %s", t.id, n, t.state.Prepared()[0])
		}
	}
	for _, c := range k.w.clients {
		if !c.up {
			say("%s is down", c.name())
		} else if n := c.driver.InFlight(); n > 0 {
			say("%s has %d operations in flight", c.name(), n)
		}
	}
	return strings.Join(out, "; ")
}

// atEnd runs the checks that need an idle bank or the record of the whole run.
func (k *checker) atEnd() {
	k.moneyIsConserved()
	k.removedMembersAreRefused()
	k.learnersAreRemoved()
	k.accountsHaveOneOwner()
	k.eventsComeOnce()
	k.modelAgrees()
	k.statementsAreRight()
	k.clerksAreRight()
	k.pastIsRight()
	k.trialsAreRight()
	k.storedSumsChangeNothing()
	k.backupsAreRight()
	for _, c := range k.w.load.order {
		k.outcomeIsAsReported(c)
	}
	known := k.knownCommits()
	k.readsAreRight(known, CheckReads)
	k.readsHaveAnOrder()
	k.auditsAreRight(known)
	// Audits reveal commits too, and later reads must show those.
	if len(k.audits) > 0 && k.addCommitsShownByAudits(known) {
		k.readsAreRight(known, CheckSnapshot)
	}
	k.sessionsAreRight()
	k.accountsAreLinearizable()
}

// modelAgrees checks that the founding accounts match the reference model, and that no money stays
// reserved in an idle bank.
func (k *checker) modelAgrees() {
	for _, t := range k.shards {
		for _, a := range k.w.load.accounts {
			m := t.ref.accounts[keyOf(a, 0)]
			if m == nil {
				continue
			}
			got, _ := t.state.Account(a)
			if m.reserved.Sign() != 0 || m.incoming.Sign() != 0 || !got.DebitsPending.IsZero() || !got.CreditsPending.IsZero() {
				k.w.fail(CheckReservations, "account %d still has pending amounts in the ledger or the model; the ledger has %s reserved and %s incoming", a, got.DebitsPending, got.CreditsPending)
			}
			if got.CreditsPosted != amountOf(m.in) || got.DebitsPosted != amountOf(m.out) {
				k.w.fail(CheckModel, "account %d: +%s -%s, the model says +%s -%s",
					a, got.CreditsPosted, got.DebitsPosted, m.in, m.out)
			}
		}
	}
}

// outcomeIsAsReported checks atomicity and durability: a transfer is committed on all participants
// or on none. If it was acknowledged it must be committed, and if it was reported as failed it must
// not be.
func (k *checker) outcomeIsAsReported(c *content) {
	committed, prepared := 0, 0
	for _, p := range c.participants {
		if k.truth(p).stateOf(c) == ledger.Prepared {
			prepared++ // after more damage than the bank tolerates, a shard may never finish
		}
		if o, ok := k.truth(p).state.Lookup(c.ID); ok && o.State == ledger.Committed && o.HasRecord && o.Operation().Same(c.op) {
			committed++
		}
	}
	if committed > 0 {
		k.countSpreadTransfer(c)
	}
	switch {
	case committed != 0 && committed+prepared != len(c.participants):
		k.w.fail(CheckAtomicity, "%s is committed on %d of %d participants, but must commit on all or none", c.ID, committed, len(c.participants))
	case c.told == txn.DecidedCommitted && committed+prepared != len(c.participants):
		k.w.fail(CheckDurable, "%s was told that %s committed, but it is not committed", c.toldBy, c.ID)
	case c.told == txn.DecidedAborted && committed != 0:
		k.w.fail(CheckFailure, "%s was told that %s aborted, but it is committed", c.toldBy, c.ID)
	case c.unavailable && committed != 0 && c.submissions == 1 && !c.sentDirectly:
		// "Unavailable" applies to one submission, so it rules out a commit only if the transfer
		// was not sent in any other way.
		k.w.fail(CheckFailure, "%s was reported as unavailable (certainly not applied), but it is committed", c.ID)
	}
}

// accountsAreModelled reports whether all accounts of a shard match the reference model. A
// difference is reported as a violation of check.
func (k *checker) accountsAreModelled(t *shardTruth, check Check) bool {
	for key, want := range t.ref.accounts { // order does not matter, except for which failure is reported
		got, _ := t.state.Share(key.account, want.currency)
		if got.CreditsPosted != amountOf(want.in) || got.DebitsPosted != amountOf(want.out) || got.Held != amountOf(want.held) ||
			got.CreditsPending != amountOf(want.incoming) || got.DebitsPending != amountOf(want.reserved) ||
			got.CreditLine != amountOf(want.creditLine) || got.State != want.state {
			k.w.fail(check, "account %d of %s is %+v, the model says %+v", key.account, t.id, got, want)
			return false
		}
	}
	return true
}
