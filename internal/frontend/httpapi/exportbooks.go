package httpapi

import (
	"cmp"
	"context"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/lists"
)

// knownAtHeader has the known_at of a report that is sent as a file.
const knownAtHeader = "Raftbank-Known-At"

func chartRows(_ context.Context, e *export, chart *client.Chart) ([]lists.Row, string) {
	return rowsOf(chart.Accounts, e.format.CompanyAccount), ""
}

func trialRows(_ context.Context, e *export, report *client.TrialBalance) ([]lists.Row, string) {
	e.report = &report.ReportHead
	return e.format.TrialBalance(report), ""
}

func incomeRows(_ context.Context, e *export, report *client.IncomeStatement) ([]lists.Row, string) {
	e.report = &report.ReportHead
	return e.format.IncomeStatement(report), ""
}

func balanceRows(_ context.Context, e *export, report *client.BalanceSheet) ([]lists.Row, string) {
	e.report = &report.ReportHead
	return e.format.BalanceSheet(report), ""
}

func groupRows(_ context.Context, e *export, page *client.GroupPage) ([]lists.Row, string) {
	e.report = &page.ReportHead
	return rowsOf(page.Lines, func(l *client.TrialLine) lists.Row { return e.format.TrialLine(e.report, l) }), page.Next
}

// journalRows converts a page of the journal to rows. The format of hledger is not a table, so for
// hledger it writes the page straight to the file and returns no rows.
func journalRows(ctx context.Context, e *export, page *client.JournalPage) (rows []lists.Row, next string) {
	e.report = &page.ReportHead
	if e.kind != hledgerFile {
		for i := range page.Payments {
			rows = append(rows, e.format.Postings(&page.Payments[i])...)
		}
		return rows, page.Next
	}
	if e.journal == nil {
		chart, err := bank.New(e.bank, nil).Books(callerOf(ctx)).Chart(ctx)
		if err != nil {
			e.failure = cmp.Or(e.failure, readProblem(err))
		}
		e.journal = &journalFile{}
		e.journal.writer = e.format.Hledger(&e.journal.exportFile, chart.Accounts)
	}
	before := e.journal.size
	if err := e.journal.writer.WritePage(page); err != nil {
		e.failure = cmp.Or(e.failure, exportFailed(err))
	}
	e.bytes += e.journal.size - before
	return nil, page.Next
}

// journalFile is a journal for hledger that is being written.
type journalFile struct {
	exportFile
	writer *lists.Hledger
}
