package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/human"
)

// exportForm says how the pages of a list become lines of CSV.
type exportForm struct {
	name     string // the start of the file name
	columns  string // separated by spaces; # marks a number. New columns go at the end.
	pageSize int    // the largest limit of the route; 0: it has none
	reversed bool   // the route lists the newest first
	// needsPeriod says that the route sorts by commit time only if it is given a period.
	needsPeriod bool
	convert     pageConverter
}

// pageConverter returns the lines of a page and the next cursor. It reports a failure in
// e.failure.
type pageConverter func(ctx context.Context, e *export, page any) (lines [][]string, next string)

const holdColumns = "id from to #amount #captured #rest currency expires_at reference value_date metadata status"

// exportForms has the lists that are available as CSV, by operation id.
var exportForms = map[string]exportForm{
	"listEntries": {name: "statement", pageSize: 1000, reversed: true, needsPeriod: true, convert: typed(statementLines),
		columns: "time id counterparty #amount currency #balance reference value_date metadata refund_of"},
	"listAccounts": {name: "accounts", pageSize: 256, convert: typed(accountLines),
		columns: "name account currency state #balance #available #held #credit_line metadata"},
	"searchTransfers": {name: "transfers", pageSize: 1000, reversed: true, convert: typed(transferLines),
		columns: "time id key status from to #amount currency reference value_date metadata parts hold refund_of #total"},
	"searchHolds":       {name: "holds", pageSize: 1000, reversed: true, convert: typed(foundHoldLines), columns: holdColumns},
	"listHolds":         {name: "holds", reversed: true, convert: typed(holdLines), columns: holdColumns},
	"listIncomingHolds": {name: "incoming-holds", pageSize: 256, reversed: true, convert: typed(holdLines), columns: holdColumns},
	"listPastBalances":  {name: "closing", convert: typed(closingLines), columns: "name currency #balance #credit_line state"},
	"listClosingBalances": {name: "closing", pageSize: 1000, convert: typed(closingLines),
		columns: "name currency #balance #credit_line state"},
}

// typed adapts a function that takes the route's response type.
func typed[T any](convert func(context.Context, *export, *T) ([][]string, string)) pageConverter {
	return func(ctx context.Context, e *export, page any) ([][]string, string) {
		return convert(ctx, e, &page.(*body[T]).Body)
	}
}

// statementLines keeps only the entries that moved money, so that each payment has one line and the
// amounts add up to the balance.
func statementLines(ctx context.Context, e *export, page *bank.Statement) (lines [][]string, next string) {
	money, own := e.money(ctx, page.Currency), e.bank.Names(ctx, page.Account)[page.Account]
	e.provisional = e.provisional || page.Provisional
	for _, x := range page.Entries {
		if x.Result != client.LinePosted && x.Result != client.LineOpening {
			continue
		}
		lines = append(lines, []string{timeCell(cmp.Or(x.CommittedAt, x.Time)), x.ID, cmp.Or(counterparties(own, x.Parts), x.Counterparty),
			money(x.Amount), page.Currency, money(x.Balance), x.Reference, x.Date, metadataCell(x.Metadata), x.RefundOf})
	}
	return lines, page.Next
}

// counterparties lists the accounts that an account pays or is paid by.
func counterparties(account string, parts []bank.Part) string {
	var others []string
	for _, p := range parts {
		other := p.From
		if other == account {
			other = p.To
		}
		if (p.From == account || p.To == account) && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	return strings.Join(others, " + ")
}

func accountLines(ctx context.Context, e *export, page *accountsAnswer) (lines [][]string, next string) {
	for _, x := range page.Accounts {
		money := e.money(ctx, x.Currency)
		lines = append(lines, []string{x.Name, x.Account, x.Currency, string(x.State), money(x.Balance), money(x.Available), money(x.Held), money(x.CreditLine),
			metadataCell(x.Metadata.Map())})
		e.provisional = e.provisional || x.Provisional
	}
	return lines, page.Next
}

func holdLines(ctx context.Context, e *export, page *holdsAnswer) (lines [][]string, next string) {
	for _, x := range page.Holds {
		money := e.money(ctx, x.Currency)
		lines = append(lines, []string{x.ID, x.From, x.To, money(x.Amount), money(x.Captured), money(x.Rest), x.Currency,
			timeCell(x.ExpiresAt), x.Reference, x.Date, metadataCell(x.Metadata), x.Status})
	}
	return lines, page.Next
}

func foundHoldLines(ctx context.Context, e *export, page *foundHoldsAnswer) (lines [][]string, next string) {
	e.requireAll(page.Coverage)
	return holdLines(ctx, e, &holdsAnswer{Holds: page.Holds, Next: page.Next})
}

func transferLines(ctx context.Context, e *export, page *transfersAnswer) (lines [][]string, next string) {
	e.requireAll(page.Coverage)
	for _, x := range page.Transfers {
		var details []string
		for _, p := range x.Parts {
			amount := e.money(ctx, string(p.Currency))(p.Amount.Units.String())
			details = append(details, strings.TrimSpace(fmt.Sprintf("%s -> %s %s %s", p.From, p.To, amount, p.Currency)))
		}
		if len(details) == 1 {
			details = nil
		}
		from, to, amount, currency := summarize(&x)
		lines = append(lines, []string{timeCell(x.CommittedAt), x.ID, x.Key.String(), string(x.Status), from, to, e.money(ctx, currency)(amount), currency,
			x.Reference, x.Date, metadataCell(x.Metadata), strings.Join(details, " + "), x.Hold, x.RefundOf, e.money(ctx, currency)(x.TotalIn(client.Currency(currency)).String())})
	}
	return lines, page.Next
}

// summarize reduces a transfer to all that the payer of its first part pays in that part's currency.
// For a refund it is all that the first payee gets back, so that it mirrors its payment.
func summarize(t *bank.Payment) (from, to, amount, currency string) {
	if len(t.Parts) == 0 {
		return "", "", "", ""
	}
	first, refund, total := t.Parts[0], t.RefundOf != "", new(big.Int)
	var counted []bank.Part
	for _, p := range t.Parts {
		if p.Currency == first.Currency && (refund && p.To == first.To || !refund && p.From == first.From) {
			units, _ := new(big.Int).SetString(p.Amount.Units.String(), 10) // it is a whole number
			counted, total = append(counted, p), total.Add(total, units)
		}
	}
	if refund {
		return counterparties(first.To, counted), first.To, total.String(), string(first.Currency)
	}
	return first.From, counterparties(first.From, counted), total.String(), string(first.Currency)
}

// requireAll fails the export if a page of a search lacks a cluster.
func (e *export) requireAll(c client.Coverage) {
	switch {
	case len(c.Silent) > 0:
		e.failure = newProblem(codeUnavailable, "the export would be incomplete, because %s did not respond; retry later", strings.Join(c.Silent, " and "))
	case len(c.Behind) > 0:
		e.failure = newProblem(codeUnavailable, "the export would be incomplete, because the search index of %s is behind; retry later", strings.Join(c.Behind, " and "))
	}
}

// closingLines writes the table of "raftbank audit --accounts", which "raftbank account import" reads.
func closingLines(ctx context.Context, e *export, page *closingAnswer) (lines [][]string, next string) {
	for _, x := range page.Accounts {
		if x.State == client.AccountClosed && x.Balance != "0" {
			x.State = client.AccountOpen // it was closed after the audit
		}
		money := e.money(ctx, x.Currency)
		lines = append(lines, []string{cmp.Or(x.Name, x.Account), x.Currency, money(x.Balance), money(x.CreditLine), string(x.State)})
	}
	return lines, page.Next
}

// money returns a function that converts minor units of a currency to a decimal amount. If the bank
// cannot confirm the currency's decimal places, the export fails.
func (e *export) money(ctx context.Context, currency string) func(minorUnits string) string {
	places, known := e.places[currency]
	if !known {
		var err error
		if places, err = e.bank.DecimalPlaces(ctx, client.Currency(currency)); err != nil {
			e.failure = cmp.Or(e.failure, problemOf(err))
		}
		e.places[currency] = places
	}
	return func(minorUnits string) string { return human.Decimal(minorUnits, places) }
}

// timeCell has a fixed width, so that the cells sort in the order of time.
func timeCell(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000000Z07:00")
}

// metadataCell returns the metadata as a JSON object, or nothing.
func metadataCell(metadata map[string]string) string {
	if len(metadata) == 0 {
		return ""
	}
	var text strings.Builder
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	_ = out.Encode(metadata) // a map of strings always encodes
	return strings.TrimSuffix(text.String(), "\n")
}
