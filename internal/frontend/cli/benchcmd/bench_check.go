package benchcmd

import (
	"context"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
)

// benchCheckWait bounds the check after a run: replicas may still have a backlog.
const benchCheckWait = 60 * time.Second

// benchCheck checks the bank after a run, and stores the verdict and any failure in result. It
// repeats an inconclusive check for up to benchCheckWait. died returns an error if a spawned server
// has exited, in which case the check is not repeated.
func benchCheck(ctx context.Context, a *app.App, ask func(context.Context) (opsapi.Check, error), result *report.Bench, died func() error) {
	if ctx.Err() != nil {
		result.CheckNote = noteInterrupted
		result.Error = verdictOf(result, died())
		return
	}
	within, cancel := context.WithTimeout(ctx, benchCheckWait)
	defer cancel()
	const what = "checking that no money was lost and that replicas agree"
	if app.IsTerminal(a.Err) {
		a.Progress(what)
		defer a.Progress("")
	} else {
		a.Notef(what)
	}
	for looked := false; ; looked = true {
		check, err := ask(within)
		switch {
		case err == nil:
			loadtest.Checked(result, check)
		case !looked: // a later error must not overwrite an earlier attempt's findings
			loadtest.Checked(result, opsapi.Check{Note: "not checked: " + err.Error()})
		}
		if ctx.Err() != nil && !foundViolation(result) {
			result.ConservationOK, result.HashesOK, result.CheckNote = nil, nil, noteInterrupted
		}
		dead := died()
		if err != nil || dead != nil || within.Err() != nil || checkIsConclusive(result) {
			result.Error = verdictOf(result, dead)
			return
		}
	}
}

// noteInterrupted is the CheckNote of a run that was interrupted before its check ended.
const noteInterrupted = "interrupted: not checked"

// foundViolation reports whether the check found a wrong total or replicas that differ.
func foundViolation(r *report.Bench) bool {
	bad := func(ok *bool) bool { return ok != nil && !*ok }
	return bad(r.ConservationOK) || bad(r.HashesOK)
}

// checkIsConclusive reports whether there is no need to repeat the check.
func checkIsConclusive(r *report.Bench) bool {
	if foundViolation(r) {
		return true // a later check cannot undo a violation
	}
	if !r.Config.Spawned {
		return r.ConservationOK != nil
	}
	return incomplete(r) == ""
}

// incomplete returns what the check could not verify, or "". A spawned bank has no other users, so
// its check is expected to be complete.
func incomplete(r *report.Bench) string {
	switch {
	case r.ConservationOK == nil || r.CheckNote != "":
		return r.CheckNote
	case r.HashesOK == nil && r.Config.Replicas > 1:
		return "not all replicas could be compared"
	}
	return ""
}

// verdictOf returns why a run failed, or nil. A run fails on a violation, a server that exited, an
// interruption, or an incomplete check of a spawned bank.
func verdictOf(r *report.Bench, died error) *client.Error {
	switch {
	case foundViolation(r):
		return exit.Errorf(client.CodeViolation, "the check after the load failed: %s", r.CheckNote).Hint("for details, run: raftbank check conservation").Err
	case died != nil:
		return exit.Errorf(client.CodeInternal, "the result is invalid because a server exited during the run: %v", died).
			Hint("run it again with --data-dir DIR to keep the server's log").Err
	case r.CheckNote == noteInterrupted:
		return exit.Errorf(exit.CodeInterrupted, "interrupted after %.1f s of %.1f s; the result is partial, and the bank was not checked",
			r.Seconds, float64(r.Config.DurationMs)/1000).Err
	case r.Config.Spawned && incomplete(r) != "":
		return exit.Errorf(client.CodeUnavailable, "the bank was not checked after the load: %s", incomplete(r)).
			Hint("run it again with a shorter --duration, so that the replicas catch up sooner").Err
	}
	return nil
}
