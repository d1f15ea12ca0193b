package cli

import (
	"context"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
)

// benchCheckWait bounds the check after a run: replicas may still have a backlog.
const benchCheckWait = 60 * time.Second

// benchCheck checks the bank after a load, puts the verdict into the result, and says there what makes it a
// failure. died tells a server of a spawned bank that has ended; nobody waits for its answer.
func (a *App) benchCheck(ctx context.Context, ask func(context.Context) (client.Check, error), result *report.Bench, died func() error) {
	if ctx.Err() != nil {
		result.CheckNote = noteInterrupted
		result.Error = verdictOf(result, died())
		return
	}
	within, cancel := context.WithTimeout(ctx, benchCheckWait)
	defer cancel()
	const what = "checking that no money was lost and that replicas agree"
	if isTerminal(a.Err) {
		a.progress(what)
		defer a.progress("")
	} else {
		a.notef(what)
	}
	for looked := false; ; looked = true {
		check, err := ask(within)
		switch {
		case err == nil:
			loadtest.Checked(result, check)
		case !looked: // what an earlier look found stays
			loadtest.Checked(result, client.Check{Note: "not checked: " + err.Error()})
		}
		if ctx.Err() != nil && !proven(result) {
			result.ConservationOK, result.HashesOK, result.CheckNote = nil, nil, noteInterrupted
		}
		dead := died()
		if err != nil || dead != nil || within.Err() != nil || settled(result) {
			result.Error = verdictOf(result, dead)
			return
		}
	}
}

// noteInterrupted stands in the place of a verdict.
const noteInterrupted = "interrupted: not checked"

// proven reports whether a check proved a violation.
func proven(r *report.Bench) bool {
	bad := func(ok *bool) bool { return ok != nil && !*ok }
	return bad(r.ConservationOK) || bad(r.HashesOK)
}

// settled reports whether asking again would tell no more.
func settled(r *report.Bench) bool {
	if proven(r) {
		return true // a proof stays one
	}
	if !r.Config.Spawned {
		return r.ConservationOK != nil
	}
	return incomplete(r) == ""
}

// incomplete says what the check of a spawned bank did not reach, though nobody else uses the bank; "": nothing.
func incomplete(r *report.Bench) string {
	switch {
	case r.ConservationOK == nil || r.CheckNote != "":
		return r.CheckNote
	case r.HashesOK == nil && r.Config.Replicas > 1:
		return "not all replicas could be compared"
	}
	return ""
}

// verdictOf is what makes a result a failure: a violation, a server that died, a spawned bank that could not be
// checked to the end. nil: nothing does.
func verdictOf(r *report.Bench, died error) *client.Error {
	switch {
	case proven(r):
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
