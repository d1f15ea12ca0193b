package accountcmd

import (
	"errors"
	"fmt"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
)

// errFollowOutput means that a page may have been written in part.
var errFollowOutput = errors.New("cannot write the output")

func followOutputError(cause error) error { return fmt.Errorf("%w: %v", errFollowOutput, cause) }

// pagePrinter prints the pages of events --follow as they arrive.
type pagePrinter struct {
	app   *app.App
	table *output.Stream // unused in JSON
}

func newPagePrinter(a *app.App) *pagePrinter {
	style := a.Style()
	// The names in events come from the bank, so CSV need not escape them. The App would not know a
	// company account that was opened after its first lookup.
	style.IsBankAccount = func(string) bool { return true }
	return &pagePrinter{app: a, table: style.NewStream(a.Out, eventColumns(a).String(), spareEventColumns)}
}

// print prints a page. Errors: errFollowOutput; client.ErrUnavailable if it has printed nothing,
// because it cannot learn the decimal places of an amount.
func (p *pagePrinter) print(page bank.Events) error {
	if p.app.Format.IsJSON() {
		return p.printJSON(page)
	}
	columns := eventColumns(p.app)
	var rows [][]string
	for i := range page.Events {
		for _, row := range eventRows(p.app, &page.Events[i]) {
			rows = append(rows, columns.Cells(row))
		}
	}
	if err := p.app.RetryPlaces(); err != nil {
		return err
	}
	if err := p.table.Print(rows); err != nil {
		return followOutputError(err)
	}
	return nil
}

// printJSON prints a page that has events as one line, with the fields of events -o json.
func (p *pagePrinter) printJSON(page bank.Events) error {
	if len(page.Events) == 0 {
		return nil
	}
	line := report.Events{Next: page.Next, Silent: page.Silent, Waiting: page.Waiting}
	for i := range page.Events {
		line.Events = append(line.Events, report.EventOf(page.Events[i].Stored))
	}
	if err := output.WriteJSON(p.app.Out, &line); err != nil {
		return followOutputError(err)
	}
	return nil
}
