package sim

import (
	"fmt"
	"slices"
)

// Check names one checker. Each can be enabled alone.
type Check string

// The checkers, each with the main promise that it guards.
const (
	CheckConservation Check = "conservation" // money is never created or destroyed
	CheckFloor        Check = "floor"        // no account is overdrawn without permission
	CheckAtomicity    Check = "atomicity"    // a transfer commits on all its shards or on none
	CheckDurable      Check = "durable"      // an acknowledged transfer stays committed
	CheckFailure      Check = "failure"      // a transfer reported as failed is never applied
	CheckFinal        Check = "final"        // a refused request never commits later
	CheckAgreement    Check = "agreement"    // all clients get the same outcome
	CheckOnce         Check = "once"         // a shard posts a transfer at most once
	CheckIDs          Check = "ids"          // no two payments or holds commit under one id
	CheckPendingAge   Check = "pending-age"  // healthy shards finish prepared transfers in time
	CheckReservations Check = "reservations" // no money stays reserved in an idle bank
	CheckLinear       Check = "linear"       // each account's history is linearizable
	CheckReads        Check = "reads"        // a strong read includes every known commit
	CheckSnapshot     Check = "snapshot"     // an audit shows the bank at a single instant
	CheckBackup       Check = "backup"       // a restore reproduces accounts and audit totals
	CheckSession      Check = "session"      // a client's reads never go back in time
	CheckRefusal      Check = "refusal"      // a refusal for funds or a cap is justified
	CheckOrder        Check = "order"        // competing transfers do not all refuse each other
	CheckHolds        Check = "holds"        // holds match the model and never expire early
	CheckTime         Check = "time"         // commit times agree, and final moments stay final
	CheckRefunds      Check = "refunds"      // no more is refunded than was paid
	CheckPast         Check = "past"         // results for past moments match the model
	CheckBooks        Check = "books"        // charts agree, and closed periods do not change
	CheckCards        Check = "cards"        // card payments are booked once and in full
	CheckCaps         Check = "caps"         // ordinary credits respect the maximum balance
	CheckConditions   Check = "conditions"   // conditions hold at the commit point
	CheckPlacement    Check = "placement"    // every account is on exactly one shard
	CheckEvents       Check = "events"       // each event is reported exactly once
	CheckHash         Check = "hash"         // replicas at one index have the same state
	CheckChain        Check = "chain"        // all replicas have the same unbroken hash chain
	CheckReplay       Check = "replay"       // a checkpoint equals a replay of the log
	CheckHistory      Check = "history"      // damaged history is repaired correctly
	CheckReadFirst    Check = "read-first"   // a job reads an old row before a leader's event loop does
	CheckLeader       Check = "leader"       // a term has at most one leader
	CheckLog          Check = "log"          // committed entries never change
	CheckModel        Check = "model"        // the ledger agrees with the reference model
	CheckCertificates Check = "certificates" // servers certify only applied facts
	CheckRecovery     Check = "recovery"     // synced data survives a restart
	CheckIdentity     Check = "identity"     // a wiped or rolled-back server does not take part
	CheckFrames       Check = "frames"       // corrupt frames are rejected, intact ones accepted
	CheckStop         Check = "stop"         // a server stops itself only for a fault of its disk
	CheckProgress     Check = "progress"     // the bank recovers after the faults end
	CheckPanic        Check = "panic"        // no assertion fails
	CheckLoss         Check = "loss"         // a shard stops when it has evidence of lost data
)

// Checks lists all checkers. docs/internals/simulation.md describes each of them.
func Checks() []Check {
	return []Check{
		CheckConservation, CheckFloor, CheckAtomicity, CheckDurable, CheckFailure, CheckFinal, CheckAgreement, CheckOnce, CheckIDs, CheckPendingAge,
		CheckReservations, CheckLinear, CheckReads, CheckSnapshot, CheckBackup, CheckSession, CheckRefusal, CheckOrder, CheckHolds, CheckRefunds, CheckTime, CheckPast, CheckBooks,
		CheckCards, CheckCaps, CheckConditions,
		CheckPlacement, CheckEvents, CheckHash, CheckReplay, CheckChain, CheckLeader, CheckLog, CheckModel, CheckCertificates, CheckRecovery, CheckIdentity, CheckFrames, CheckStop, CheckProgress,
		CheckHistory, CheckReadFirst, CheckPanic, CheckLoss,
	}
}

// checkEnabled reports whether the options select a checker. By default they select all.
func (o *Options) checkEnabled(c Check) bool {
	return len(o.Checkers) == 0 || slices.Contains(o.Checkers, string(c))
}

// needsAvailability reports whether a checker requires the bank to make progress. After more damage
// than it tolerates, the bank may be unavailable, but must still never give a wrong answer.
func needsAvailability(c Check) bool {
	return c == CheckProgress || c == CheckPendingAge || c == CheckReservations
}

// fail reports a violation, unless the checker is disabled or its promise does not apply to this
// run. After a majority of a shard has lost data, only CheckLoss and CheckPanic apply.
func (w *world) fail(check Check, format string, args ...any) {
	if w.loss.struck && check != CheckLoss && check != CheckPanic {
		return
	}
	if w.o.checkEnabled(check) && (!w.plan.beyond || !needsAvailability(check)) {
		w.violated(check, format, args...)
	}
}

// violated reports a violation even if world.fail would ignore it. The first violation ends the
// run. With Options.KeepGoing, the run continues and records the first violation of each checker.
func (w *world) violated(check Check, format string, args ...any) {
	if w.stopped || w.fired[check] {
		return
	}
	w.fired[check] = true
	v := &Violation{Check: check, AtMs: w.now / millisecond, Text: fmt.Sprintf(format, args...)}
	w.tracef("VIOLATION", "%s: %s", check, v.Text)
	w.report.Fired = append(w.report.Fired, v)
	if w.report.Violation == nil {
		w.report.Violation = v
	}
	w.stopped = !w.o.KeepGoing
}
