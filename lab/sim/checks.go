package sim

import (
	"fmt"
	"slices"
)

// Check names one checker. Each can be enabled alone.
type Check string

// The checkers.
const (
	CheckConservation Check = "conservation"
	CheckFloor        Check = "floor"
	CheckAtomicity    Check = "atomicity"
	CheckDurable      Check = "durable"
	CheckFailure      Check = "failure"
	CheckFinal        Check = "final"
	CheckAgreement    Check = "agreement"
	CheckOnce         Check = "once"
	CheckIDs          Check = "ids"
	CheckPendingAge   Check = "pending-age"
	CheckReservations Check = "reservations"
	CheckLinear       Check = "linear"
	CheckReads        Check = "reads"
	CheckSnapshot     Check = "snapshot"
	CheckBackup       Check = "backup"
	CheckSession      Check = "session"
	CheckRefusal      Check = "refusal"
	CheckOrder        Check = "order"
	CheckHolds        Check = "holds"
	CheckTime         Check = "time"
	CheckRefunds      Check = "refunds"
	CheckPast         Check = "past"
	CheckBooks        Check = "books"
	CheckCards        Check = "cards"
	CheckCaps         Check = "caps"
	CheckPlacement    Check = "placement"
	CheckEvents       Check = "events"
	CheckHash         Check = "hash"
	CheckChain        Check = "chain"
	CheckReplay       Check = "replay"
	CheckHistory      Check = "history"
	CheckLeader       Check = "leader"
	CheckLog          Check = "log"
	CheckModel        Check = "model"
	CheckCertificates Check = "certificates"
	CheckRecovery     Check = "recovery"
	CheckIdentity     Check = "identity"
	CheckFrames       Check = "frames"
	CheckStop         Check = "stop"
	CheckProgress     Check = "progress"
	CheckPanic        Check = "panic"
	CheckLoss         Check = "loss"
)

// Checks lists the checkers in the order of the invariants. docs/internals/testing/checkers.md says what each holds.
func Checks() []Check {
	return []Check{
		CheckConservation, CheckFloor, CheckAtomicity, CheckDurable, CheckFailure, CheckFinal, CheckAgreement, CheckOnce, CheckIDs, CheckPendingAge,
		CheckReservations, CheckLinear, CheckReads, CheckSnapshot, CheckBackup, CheckSession, CheckRefusal, CheckOrder, CheckHolds, CheckRefunds, CheckTime, CheckPast, CheckBooks,
		CheckCards, CheckCaps,
		CheckPlacement, CheckEvents, CheckHash, CheckReplay, CheckChain, CheckLeader, CheckLog, CheckModel, CheckCertificates, CheckRecovery, CheckIdentity, CheckFrames, CheckStop, CheckProgress,
		CheckHistory, CheckPanic, CheckLoss,
	}
}

// looks says whether a checker is to look.
func (o *Options) looks(c Check) bool {
	return len(o.Checkers) == 0 || slices.Contains(o.Checkers, string(c))
}

// notPromised says whether a checker looks at what damage beyond the promise may well prevent: an unavailable bank is
// right then, a wrong answer never.
func notPromised(c Check) bool {
	return c == CheckProgress || c == CheckPendingAge || c == CheckReservations
}

// fail reports a violation. The first one ends the run, unless the run is to gather all checkers that fire.
func (w *world) fail(check Check, format string, args ...any) {
	if w.loss.struck && check != CheckLoss && check != CheckPanic {
		return
	}
	if w.o.looks(check) && (!w.plan.beyond || !notPromised(check)) {
		w.violated(check, format, args...)
	}
}

// violated is fail for what must not be, whatever is promised and whichever checkers look.
func (w *world) violated(check Check, format string, args ...any) {
	if w.stopped || w.fired[check] {
		return
	}
	w.fired[check] = true
	v := &Violation{Check: check, AtMs: w.now / millisecond, Text: fmt.Sprintf(format, args...)}
	w.say("VIOLATION", "%s: %s", check, v.Text)
	w.report.Fired = append(w.report.Fired, v)
	if w.report.Violation == nil {
		w.report.Violation = v
	}
	w.stopped = !w.o.KeepGoing
}
