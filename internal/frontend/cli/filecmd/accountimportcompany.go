package filecmd

import (
	"cmp"
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// typeWords maps the words used in charts of accounts to the types of company accounts.
var typeWords = map[string]client.AccountType{
	"asset": client.Asset, "assets": client.Asset, "liability": client.Liability, "liabilities": client.Liability, "equity": client.Equity,
	"revenue": client.Revenue, "revenues": client.Revenue, "income": client.Revenue, "expense": client.Expense, "expenses": client.Expense,
}

// checkCompany checks the type and settings of a company account, and the sign of its balance.
func (k *importCheck) checkCompany(ctx context.Context, l *bank.ImportLine, x *payfile.Account) error {
	if err := k.mergeCompany(l); err != nil {
		k.book.Problems.Add(x.Line, err.Error())
	}
	if l.State != client.AccountOpen || !l.Opening.CreditLine.IsZero() {
		k.states.refused.Add(x.Line, x.Name+" is a company account, which has no state and no credit line")
	}
	chart, err := k.calendar.Chart(ctx)
	if err != nil {
		return err
	}
	after := l.CompanyAfter(chart)
	if stated := typeWords[x.Type]; stated != "" && stated != after.Type {
		k.company.Add(x.Line, fmt.Sprintf("%s exists and keeps its type. To change it, run: raftbank account set %s --type %s", x.Name, cmdline.Word(x.Name), stated))
	}
	if x.Payout != nil && *x.Payout != after.Payout {
		k.company.Add(x.Line, fmt.Sprintf("%s will be a payout account, although the file says otherwise. %s", x.Name, onlyRestricts))
	}
	if x.Refundable != nil && *x.Refundable != after.Refundable {
		k.company.Add(x.Line, fmt.Sprintf("%s will not be refundable, although the file says otherwise. %s", x.Name, onlyRestricts))
	}
	if why := unusualSign(l, x, after.Type); why != "" && !k.contra {
		k.refusable = append(k.refusable, *l)
		k.reasons = append(k.reasons, fmt.Errorf("%s. If the sign is right, pass --contra-balances", why))
	}
	return nil
}

const onlyRestricts = "That follows from its type or its settings, and an import lifts no restriction"

// mergeCompany adds a line to what the file says about its account, which has a line for each
// currency. It returns an error if the lines contradict each other, or if the bank would refuse to
// open the account.
func (k *importCheck) mergeCompany(l *bank.ImportLine) error {
	name := l.Opening.Name
	earlier, seen := k.companies[name]
	if !seen && l.Type != "" {
		k.newCompanies++
	}
	k.companies[name] = client.CompanySettings{Type: l.Type, Payout: cmp.Or(l.Payout, earlier.Payout), Refundable: cmp.Or(l.Refundable, earlier.Refundable)}
	differ := func(a, b *bool) bool { return a != nil && b != nil && *a != *b }
	switch {
	case seen && earlier.Type != l.Type:
		return fmt.Errorf("an earlier line gives %s the type %s", name, earlier.Type)
	case differ(earlier.Payout, l.Payout):
		return fmt.Errorf("an earlier line gives %s payout=%t", name, *earlier.Payout)
	case differ(earlier.Refundable, l.Refundable):
		return fmt.Errorf("an earlier line gives %s refundable=%t", name, *earlier.Refundable)
	case !seen && l.Type == client.Liability && l.Refundable == nil: // this line would open it
		return fmt.Errorf("%s: %w. Write false or true in a column named refundable", name, client.ErrRefundableNeeded)
	}
	return nil
}

// unusualSign describes a balance that is on the unusual side for the account's type, or returns "".
func unusualSign(l *bank.ImportLine, x *payfile.Account, t client.AccountType) string {
	switch {
	case l.Amount.IsZero():
	case !l.Owes && (t == client.Asset || t == client.Expense):
		return fmt.Sprintf("a positive balance is a credit, so reports would show the %s %s as -%s. For a debit balance, write -%[3]s", t, x.Name, x.Balance)
	case l.Owes && (t == client.Liability || t == client.Revenue):
		return fmt.Sprintf("a negative balance is a debit, so reports would show the %s %s as %s. For a credit balance, remove the minus", t, x.Name, x.Balance)
	}
	return ""
}

// checkCompanyLimit refuses a book with more new company accounts than the bank has room for. They
// cannot be removed, so the import must not open the first of them.
func (k *importCheck) checkCompanyLimit(ctx context.Context, file string) error {
	if k.newCompanies == 0 {
		return nil
	}
	chart, err := k.calendar.Chart(ctx)
	if err != nil {
		return err
	}
	builtIn := len((&shard.Topology{}).BankNames())
	existing := len(chart.Accounts) - builtIn
	if existing+k.newCompanies <= shard.MaxBankAccounts {
		return nil
	}
	return exit.Errorf(client.CodeRefused, "%s has %s, and the bank has %s, but it can have at most %s beside @world, @fees and @fx; nothing was sent",
		file, human.Plural(k.newCompanies, "new company account"), human.Count(existing), human.Count(shard.MaxBankAccounts))
}
