package accountcmd

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
)

// followWait is how long a follower's read waits for an event, and the pause after a failed read.
const followWait = time.Second

// follower prints the event feed until it is interrupted.
type follower struct {
	app     *app.App
	bank    *bank.Bank
	printer *pagePrinter

	// query.After is the position after the last page that was printed. A page is printed in full
	// or not at all, so that a later command continues there without a gap or a duplicate.
	query    bank.EventQuery
	troubles []string // what the user was last told about outages
}

// followEvents runs events --follow. An interruption is its normal end.
func followEvents(ctx context.Context, a *app.App, q client.EventQuery) error {
	if a.Format == output.JSON {
		return exit.Usagef("--follow cannot be used with -o json, which prints a single value").Hint("use -o jsonl")
	}
	c, done, err := a.Open(clienthook.Hook{KnownAccounts: app.ExportKnownAccounts})
	if err != nil {
		return err
	}
	defer done()
	q.Bulk = true
	f := &follower{app: a, bank: bank.New(c, nil), printer: newPagePrinter(a)}
	f.query = bank.EventQuery{EventQuery: q, AsStored: a.Format.IsJSON()}

	// The first read does not wait, so that "now" becomes a position. It is not repeated either,
	// because a bank that has never answered is more likely a wrong address than an outage.
	waited := a.TellWaiting(ctx, c)
	page, err := f.read(ctx)
	waited()
	if err != nil {
		return f.fail(page, err)
	}
	f.query.Wait = followWait
	return f.run(ctx, page)
}

// run prints a page, and then all that follow it.
func (f *follower) run(ctx context.Context, page bank.Events) error {
	var err error
	for {
		if err == nil {
			err = f.print(page)
		}
		switch {
		case errors.Is(err, errFollowOutput), errors.Is(err, client.ErrOtherBank):
			return f.fail(page, err) // the position is of no use
		case ctx.Err() != nil:
			return f.finish()
		case errors.Is(err, client.ErrUnavailable):
			f.tell([]string{exit.From(err).Error() + "; still trying"})
			pause(ctx, followWait)
		case err != nil:
			f.app.Tellf(positionNote, f.query.After)
			return f.fail(page, err)
		}
		page, err = f.read(ctx)
	}
}

// read returns the next page.
func (f *follower) read(ctx context.Context) (bank.Events, error) {
	page, err := f.bank.AwaitEvents(ctx, app.Operator, f.query)
	switch {
	case ctx.Err() != nil: // an interrupted read can lack names
		return bank.Events{}, ctx.Err()
	case app.IsClosedPipe(f.app.Out):
		// End as any command does whose reader has exited, without waiting for an event.
		if _, failed := io.WriteString(f.app.Out, "\n"); failed != nil {
			return bank.Events{}, followOutputError(failed)
		}
	}
	return page, err
}

// print prints a page, and moves the position past it.
// describeSilence says why the events of some clusters are missing.
func describeSilence(silent []string, obstacles client.Obstacles) string {
	var reasons, unexplained []string
	for _, cluster := range silent {
		if e := obstacles[cluster]; e != nil {
			reasons = append(reasons, e.Message)
		} else {
			unexplained = append(unexplained, cluster)
		}
	}
	if unexplained != nil {
		reasons = append(reasons, strings.Join(unexplained, " and ")+" did not answer")
	}
	return strings.Join(reasons, "; ")
}

func (f *follower) print(page bank.Events) error {
	if err := f.printer.print(page); err != nil {
		return err
	}
	f.query.After = page.Next

	var troubles []string
	if page.Silent != nil {
		troubles = append(troubles, describeSilence(page.Silent, page.Obstacles)+"; those events will follow later")
	}
	if page.Silent != nil && f.query.AllowUnnamed && !f.query.AsStored {
		troubles = append(troubles, "until then, some accounts can appear by number")
	}
	for _, wait := range page.Waiting {
		troubles = append(troubles, wait.String())
	}
	f.tell(troubles)
	return nil
}

// tell reports each trouble when it begins, and the end of the last one.
func (f *follower) tell(troubles []string) {
	for _, trouble := range troubles {
		if !slices.Contains(f.troubles, trouble) {
			f.app.Tellf("%s", trouble)
		}
	}
	if troubles == nil && f.troubles != nil {
		f.app.Tellf("all clusters answer again")
	}
	f.troubles = troubles
}

// finish prints the position after an interruption. It writes to stderr first, because Ctrl-C also
// ends the reader of a pipe.
func (f *follower) finish() error {
	f.app.Interrupted() // starts a new line after ^C
	f.app.Tellf(positionNote, f.query.After)
	if !f.app.Format.IsJSON() {
		return nil
	}
	return f.app.Print(&report.Events{Next: f.query.After})
}

// fail ends the command with an error. page is the result of the last read.
func (f *follower) fail(page bank.Events, err error) error {
	if errors.Is(err, client.ErrOtherBank) {
		err = otherBank(page.Resume)
	}
	last := report.Events{Next: f.query.After, Resume: page.Resume}
	return f.app.Answer(&last, &last.Error, err, nil)
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
