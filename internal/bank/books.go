package bank

import (
	"context"

	"raftbank/client"
)

// Books is the company's books for one caller, which must have no owner. Each method is that of
// client.Books, and returns a *ForbiddenError if the caller lacks the right for it.
type Books struct {
	client Client
	who    Caller
}

// Books returns the company's books as a caller may use them.
func (b *Bank) Books(who Caller) Books { return Books{b.client, who} }

// Chart returns the chart of accounts.
func (b Books) Chart(ctx context.Context) (client.Chart, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().Chart(ctx)
}

// TrialBalance returns the sums of a period.
func (b Books) TrialBalance(ctx context.Context, q client.ReportQuery) (client.TrialBalance, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.TrialBalance{}, err
	}
	return b.client.Books().TrialBalance(ctx, q)
}

// IncomeStatement returns the revenue and expenses of a period.
func (b Books) IncomeStatement(ctx context.Context, q client.ReportQuery) (client.IncomeStatement, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.IncomeStatement{}, err
	}
	return b.client.Books().IncomeStatement(ctx, q)
}

// BalanceSheet returns the balances at the end of a day.
func (b Books) BalanceSheet(ctx context.Context, q client.BalanceSheetQuery) (client.BalanceSheet, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.BalanceSheet{}, err
	}
	return b.client.Books().BalanceSheet(ctx, q)
}

// GroupAccounts returns a page of a group's accounts.
func (b Books) GroupAccounts(ctx context.Context, q client.GroupQuery) (client.GroupPage, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.GroupPage{}, err
	}
	return b.client.Books().GroupAccounts(ctx, q)
}

// Journal returns a page of a period's payments.
func (b Books) Journal(ctx context.Context, q client.JournalQuery) (client.JournalPage, error) {
	if err := b.who.needBankWide(rightRead); err != nil {
		return client.JournalPage{}, err
	}
	return b.client.Books().Journal(ctx, q)
}

// OpenAccountWith opens a company account.
func (b Books) OpenAccountWith(ctx context.Context, name string, s client.CompanySettings) (client.CompanyAccount, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.CompanyAccount{}, err
	}
	return b.client.Books().OpenAccountWith(ctx, name, s)
}

// ChangeAccount changes a company account's settings.
func (b Books) ChangeAccount(ctx context.Context, name string, s client.CompanySettings) (client.CompanyAccount, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.CompanyAccount{}, err
	}
	return b.client.Books().ChangeAccount(ctx, name, s)
}

// SetTimeZone sets the bank's time zone.
func (b Books) SetTimeZone(ctx context.Context, name string) (client.Chart, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().SetTimeZone(ctx, name)
}

// Close locks the books through a day.
func (b Books) Close(ctx context.Context, through string) (client.Chart, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().Close(ctx, through)
}

// Reopen unlocks a day and all later ones.
func (b Books) Reopen(ctx context.Context, from string) (client.Chart, error) {
	if err := b.who.needBankWide(rightOperate); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().Reopen(ctx, from)
}

// SetGroup stores a group of customers' accounts.
func (b Books) SetGroup(ctx context.Context, pattern string, t client.AccountType) (client.Chart, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().SetGroup(ctx, pattern, t)
}

// RemoveGroup removes a group of customers' accounts.
func (b Books) RemoveGroup(ctx context.Context, pattern string) (client.Chart, error) {
	if err := b.who.needBankWide(rightAccounts); err != nil {
		return client.Chart{}, err
	}
	return b.client.Books().RemoveGroup(ctx, pattern)
}
