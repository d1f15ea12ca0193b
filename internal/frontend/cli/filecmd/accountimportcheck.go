package filecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// importCheck compares a file of accounts with the bank before anything is sent.
type importCheck struct {
	app      *app.App
	book     *payfile.Accounts // collects the problems that the check finds
	imported *bank.Import
	calendar *payrun.Calendar
	contra   bool // a company account may have a balance on its unusual side

	totals    payrun.Totals
	breakdown payrun.Breakdown
	first     []report.PlannedAccount
	dating    payrun.Dating
	overdrawn payfile.Problems
	company   payfile.Problems // warnings about company accounts
	states    stateConflicts

	companies    map[string]client.CompanySettings // what the lines so far say about each company account
	newCompanies int                               // how many of those do not exist

	// refusable has the lines with invalid terms or an unusual sign. That is a problem only for a
	// line that no earlier import has sent.
	refusable []bank.ImportLine
	reasons   []error

	// withoutCurrency has the lines that lack a currency. That is a problem only for a new account.
	withoutCurrency []bank.ImportLine
}

// run checks every line. It returns an error only if a request to the bank or an operation on a
// temporary file fails.
func (k *importCheck) run(ctx context.Context) error {
	k.totals, k.companies = payrun.Totals{}, map[string]client.CompanySettings{}
	k.breakdown = payrun.NewBreakdown(&k.book.Summary)
	for x, err := range k.book.All() {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		l, invalid := bookLineOf(k.app, x)
		if invalid != nil {
			k.book.Problems.Add(x.Line, invalid.Error())
			continue
		}
		if err := k.checkTerms(ctx, &l.ImportLine, x.ZonedTime); err != nil {
			return err
		}
		if err := k.checkCurrency(ctx, &l.ImportLine); err != nil {
			return err
		}
		if app.IsCompanyName(x.Name) {
			if err := k.checkCompany(ctx, &l.ImportLine, &x); err != nil {
				return err
			}
		}
		k.totals.Add(x.Currency, l.stated)
		k.breakdown.Add(x.Labels, x.Currency, l.stated)
		if len(k.first) < payrun.PreviewLines {
			k.first = append(k.first, report.PlannedAccount{Line: x.Line, Name: x.Name, Currency: string(x.Currency), Balance: l.stated.String(),
				CreditLine: l.Opening.CreditLine.String(), State: x.State, Type: l.Type, EffectiveDate: l.Terms.EffectiveDate})
			if limit := l.Opening.MaxBalance; limit != nil {
				k.first[len(k.first)-1].MaxBalance = limit.String()
			}
		}
	}
	if err := k.refuseWithoutCurrency(ctx); err != nil {
		return err
	}
	if err := k.refuseUnsent(ctx); err != nil || k.book.Problems.Count > 0 {
		return err
	}
	return k.checkDates(ctx)
}

// checkDates refuses undated balances among dated ones. Those that an earlier import has sent do not
// count, but are looked up only if that matters.
func (k *importCheck) checkDates(ctx context.Context) error {
	problem, err := k.calendar.Mixed(ctx, k.dating)
	if problem == nil {
		return err
	}
	var unsent payrun.Dating
	err = k.inBatches(ctx, func(lines []bank.ImportLine) error {
		sent, err := k.imported.Sent(ctx, lines)
		for i := range sent {
			date := lines[i].Terms.EffectiveDate
			if date != "" || !sent[i] && !lines[i].Amount.IsZero() {
				unsent.Add(lines[i].Line, date, date)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	problem, err = k.calendar.Mixed(ctx, unsent)
	if problem != nil {
		k.book.Problems.Add(problem.Line, problem.Text)
	}
	return err
}

// inBatches passes the lines of a valid book to a function, importedAtOnce at a time.
func (k *importCheck) inBatches(ctx context.Context, do func([]bank.ImportLine) error) error {
	var lines []bank.ImportLine
	for x, err := range k.book.All() {
		if err != nil {
			return err
		}
		if len(lines) == importedAtOnce {
			if err := do(lines); err != nil {
				return err
			}
			lines = lines[:0]
		}
		l, err := bookLineOf(k.app, x)
		if err != nil {
			return err
		}
		if l.Terms, _, err = k.calendar.Terms(ctx, l.Terms, x.ZonedTime); err != nil {
			return err
		}
		lines = append(lines, l.ImportLine)
	}
	return do(lines)
}

// compare checks a valid book against earlier imports and the accounts' states.
// Errors: those of bank.Import.Check.
func (k *importCheck) compare(ctx context.Context, file string) error {
	earlier := 0
	err := k.inBatches(ctx, func(lines []bank.ImportLine) error {
		if err := k.checkStates(ctx, lines); err != nil {
			return err
		}
		if k.book.HasBalances {
			if err := k.imported.CheckZeros(ctx, lines); err != nil {
				return err
			}
		}
		paid, err := k.imported.Check(ctx, slices.DeleteFunc(lines, func(l bank.ImportLine) bool { return l.Amount.IsZero() }))
		earlier += paid
		return err
	})
	if err != nil {
		return err
	}
	if earlier > 0 {
		k.app.Tellf("%s: skipping %s that an earlier import paid in. A reversed balance is not imported again; pay it in with raftbank transfer",
			file, human.Plural(earlier, "balance"))
	}
	return nil
}

// checkTerms checks whether the bank would refuse a line's effective date or overdraw. This must be
// known before the line is sent, because a refusal would use up the id of the opening balance.
func (k *importCheck) checkTerms(ctx context.Context, l *bank.ImportLine, zonedTime string) error {
	terms, invalid, err := k.calendar.Terms(ctx, l.Terms, zonedTime)
	if err != nil || l.Amount.IsZero() {
		return err
	}
	k.dating.Add(l.Line, l.Terms.EffectiveDate, terms.EffectiveDate)
	l.Terms = terms
	if terms.Overdraw {
		owes := l.Opening.Name + " owes more than its credit line"
		k.overdrawn.Add(l.Line, owes)
		if invalid != nil && terms.EffectiveDate == "" {
			invalid = fmt.Errorf("%s: %w", owes, invalid)
		}
	}
	if why := cmp.Or(invalid, k.calendar.Locked(terms.EffectiveDate)); why != nil {
		k.refusable = append(k.refusable, *l)
		k.reasons = append(k.reasons, why)
	}
	if len(k.refusable) < importedAtOnce {
		return nil
	}
	return k.refuseUnsent(ctx)
}

func (k *importCheck) refuseUnsent(ctx context.Context) error {
	sent, err := k.imported.Sent(ctx, k.refusable)
	for i := range sent {
		if !sent[i] {
			k.book.Problems.Add(k.refusable[i].Line, k.reasons[i].Error())
		}
	}
	k.refusable, k.reasons = nil, nil
	return err
}

// checkCurrency checks whether the bank would refuse to open a line's account for lack of a currency.
func (k *importCheck) checkCurrency(ctx context.Context, l *bank.ImportLine) error {
	opensCustomer := l.Account == 0 && l.Type == ""
	if opensCustomer && l.Opening.Currency == "" && !k.app.Topology.HasPlayMoney() {
		k.withoutCurrency = append(k.withoutCurrency, *l)
	}
	if len(k.withoutCurrency) < importedAtOnce {
		return nil
	}
	return k.refuseWithoutCurrency(ctx)
}

func (k *importCheck) refuseWithoutCurrency(ctx context.Context) error {
	if len(k.withoutCurrency) == 0 {
		return nil
	}
	unopened, err := k.imported.Unopened(ctx, k.withoutCurrency)
	example := cmp.Or(k.app.Topology.Currency.String(), "EUR")
	for _, l := range unopened {
		k.book.Problems.Add(l.Line, fmt.Sprintf("%s has no currency: write a code such as %s in a column named currency", l.Opening.Name, example))
	}
	k.withoutCurrency = nil
	return err
}

// warn prints what may surprise the user.
func (k *importCheck) warn(warnings fileWarnings) {
	if note := k.calendar.ZoneNote(k.dating); note != "" {
		k.app.Notef("%s: %s", warnings.args.File, note)
	}
	if n := k.overdrawn.Count; n > 0 {
		warnings.add(report.WarnAccounts, fmt.Sprintf("%s will be overdrawn. The first is in %v", human.Plural(n, "account"), &k.overdrawn.First[0]))
	}
	for _, p := range k.company.First {
		warnings.add(report.WarnAccounts, p.Error())
	}
}
