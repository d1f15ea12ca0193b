package sim

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/pastaudit"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// Each case spoils one fact of a run that has passed, and repeats the check that must notice it.
func TestFinalChecksCanFail(t *testing.T) {
	for _, c := range []struct {
		name  string
		check Check
		text  string
		spoil func(k *checker)
	}{
		{"a past audit fails", CheckPast, auditNeedsUpgrade, func(k *checker) {
			k.shards[0].state.SetMarks(ledger.Marks{})
			k.pastIsRight()
		}},
		{"a past audit waits in an idle bank", CheckPast, auditWaits, func(k *checker) {
			k.auditsRepeat(k.books(), k.finalStates(CheckPast), math.MaxInt64, "at the end")
		}},
		{"a client's past audit fails", CheckPast, "read the finality", func(k *checker) {
			answerPastAudit(k, "{")
		}},
		{"a client's past audit is refused after the upgrade", CheckPast, auditNeedsUpgrade, func(k *checker) {
			answerPastAudit(k, "{}")
		}},
		{"a reply is unreadable", CheckPast, "cannot decode", func(k *checker) {
			k.w.load.decodeReply([]byte("{"), &serverapi.TrialPage{})
		}},
		{"no past audit can run", CheckPast, "nothing was compared", func(k *checker) {
			k.shards[0].ref.level = ledger.LevelFirst
			k.pastIsRight()
		}},
		{"no trial balance can run", CheckBooks, "nothing was compared", func(k *checker) {
			k.shards[0].ref.level = ledger.LevelFirst
			k.trialsAreRight()
		}},
		{"a trial balance differs from the model", CheckBooks, "the model says", func(k *checker) {
			k.w.plan.opening++
			k.trialsAreRight()
		}},
		{"an audit has wrong sums that add up to zero", CheckSnapshot, "EUR", func(k *checker) {
			addEurosToLastAudit(k)
			k.auditsAreRight(k.knownCommits())
		}},
		{"a restore lacks a currency", CheckBackup, "EUR", func(k *checker) {
			k.restoreMatchesAudit(addEurosToLastAudit(k))
		}},
		{"a restore differs at a cut that no shard remembers", CheckBackup, "EUR", func(k *checker) {
			a := addEurosToLastAudit(k)
			a.number++
			k.restoreMatchesAudit(a)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			// The checks pass on a healthy bank, where no upgrade excuses a missing comparison.
			b := newUpgradedBank(t)
			b.load.clerks.upgrade = upgrade{}
			b.load.historians.share = 1
			b.finish()
			b.o.Books = true
			b.check.trialsAreRight()
			b.requireNoViolation()

			// The right check reports the spoiled fact.
			c.spoil(b.check)
			require.NotNil(t, b.report.Violation)
			require.Equal(t, c.check, b.report.Violation.Check)
			require.Contains(t, b.report.Violation.Text, c.text)
		})
	}
}

// answerPastAudit gives a client's audit the same reply from every shard, and checks the result.
func answerPastAudit(k *checker, reply string) {
	a := &pastAudit{Audit: pastaudit.New(k.w.table, 0), upgraded: true}
	var bodies [][]byte
	for range a.Round() {
		bodies = append(bodies, []byte(reply))
	}
	k.w.load.takeRound(k.w.clients[0], a, bodies)
	k.pastIsRight()
}

// addEurosToLastAudit makes an audit report a deposit that never happened.
func addEurosToLastAudit(k *checker) *auditFact {
	a := k.audits[len(k.audits)-1]
	a.parts[0].Totals = append(a.parts[0].Totals, serverapi.Total{Currency: "EUR", Customers: "5", Bank: "-5"})
	return a
}

func TestExtraHoldIsAViolation(t *testing.T) {
	// Place a hold.
	b := newSteadyBank(t, millisecond)
	truth := b.check.shards[0]
	hold := ledger.Transfer{
		ID: b.load.newID(), Kind: ledger.KindHold, Amount: ledger.Units(1),
		Debit: b.founding.Clusters[0].Range.First, Credit: shard.Fees,
		UserData: 3600, // the expiry, in Unix seconds
	}
	b.load.sendDirectly(b.load.content(hold.Record()))
	b.runUntil("the hold", func() bool { return len(truth.ref.holds) == 1 })
	b.check.sameHolds(truth, truth.state, "the ledger")
	b.requireNoViolation()

	// End it only in the model.
	clear(truth.ref.holds)
	b.check.sameHolds(truth, truth.state, "the ledger")
	require.True(t, b.fired[CheckHolds])
}

// A random run tolerates queries that fail or stay provisional, because faults can cause both.
func TestClientsOfAHealthyBankReadThePast(t *testing.T) {
	b := newUpgradedBank(t)
	b.load.historians.share = 0.5
	b.plan.thinkUs = 50 * millisecond
	b.load.begin(b.clients[0])
	for _, item := range []string{"audits", "final balances", "statements"} {
		b.runUntil(item, func() bool { return b.report.Counts["past"][item] > 0 })
	}

	// The final checks add audits of their own.
	b.finish()
	require.NotZero(t, b.report.Counts["past"]["audits compared at the end"])
	require.NotZero(t, b.report.Counts["past"]["audits compared after a restore"])
}

// newUpgradedBank starts a steady bank, and finishes its upgrade if the seed has one.
func newUpgradedBank(t *testing.T) *steadyBank {
	b := newSteadyBank(t, millisecond)
	for _, truth := range b.check.shards {
		b.load.change(b.clients[0], truth.id, ledger.RaiseLevel(ledger.Level))
	}
	b.runUntil("the upgrade", b.check.recordsCommitTimes)
	return b
}
