package bank

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftbank/client"
)

// importSample is how many accounts an import checks for existing balances before it starts. A
// sample is enough, because importing the wrong file affects all of its accounts.
const importSample = 500

// ImportLine is an account that is taken over from another system.
type ImportLine struct {
	Line    int // in its file, for errors
	Opening client.Opening
	Account client.Account // of a founding or company account, which is not opened; otherwise 0
	Amount  client.Amount  // what has to be paid in from @world
	Owes    bool           // Amount is paid out instead
	State   client.AccountState
	Type    client.AccountType // of a company account that has to be opened; otherwise ""
	Terms   Terms              // of the opening balance

	Payout, Refundable *bool // of a company account; nil if the line has none
}

// deposit returns the transfer of the opening balance. Its id is derived from the account's name,
// so that no import pays it twice.
func (l *ImportLine) deposit() (client.Transfer, error) {
	name := l.Opening.Name
	if l.Account.OfBank() || l.Type != "" { // it has a line for each currency
		name += ":" + string(l.Opening.Currency)
	}
	id, err := client.TextID("opening balance", "", name)
	t := client.Transfer{ID: id, From: client.World, To: l.Account, Amount: l.Amount, Currency: l.Opening.Currency}
	t.EffectiveDate, t.Overdraw = l.Terms.EffectiveDate, l.Terms.Overdraw
	if l.Owes {
		t.From, t.To = t.To, t.From
	}
	return t, err
}

// capsLater reports whether the maximum balance is set after the deposit, because the account is not
// opened or its balance is above the maximum.
func (l *ImportLine) capsLater() bool {
	limit := l.Opening.MaxBalance
	founding := l.Account != 0 && !l.Account.Opened()
	return limit != nil && (founding || !l.Owes && l.Amount.Cmp(*limit) > 0)
}

// ImportError means that the opening balance of a line was not paid in.
type ImportError struct {
	ImportLine
	// Refusal is the bank's answer. It is nil if the deposit was not sent, because the account has a
	// Balance that did not come from an import.
	Refusal *client.Result
	Balance string
	Earlier *client.Result // the other deposit that has the id, if Check has found one
}

// Error implements error.
func (e *ImportError) Error() string {
	return fmt.Sprintf("line %d: the opening balance of %s was not paid in", e.Line, e.Opening.Name)
}

// Import opens and funds accounts, and can be repeated. It is not safe for concurrent use.
type Import struct {
	Accounts int // that exist now
	Deposits int // balances that have been paid in, by this import or an earlier one
	New      int // those of them that this import paid in
	Undated  int // those that an earlier import paid in without their date

	client          Client
	who             Caller
	foundingBalance string
	checked         int           // lines that Check has seen
	chart           *client.Chart // for the types of existing company accounts; nil until it is needed
}

// Import begins an import into a bank whose founding accounts were opened with a balance.
func (b *Bank) Import(who Caller, foundingBalance uint64) *Import {
	return &Import{client: b.client, who: who, foundingBalance: fmt.Sprint(foundingBalance)}
}

// Permitted returns a *ForbiddenError unless the caller may import accounts.
func (m *Import) Permitted() error { return m.who.needBankWide(rightAccounts) }

// Sent reports for each line whether an import has sent its opening balance.
func (m *Import) Sent(ctx context.Context, lines []ImportLine) ([]bool, error) {
	known, err := m.probe(ctx, lines)
	sent := make([]bool, len(known))
	for i := range known {
		sent[i] = IsUsed(known[i])
	}
	return sent, err
}

// probe returns what the bank has under the id of each line's opening balance.
func (m *Import) probe(ctx context.Context, lines []ImportLine) ([]client.Known, error) {
	keys := make([]client.ID, len(lines))
	for i := range lines {
		t, err := lines[i].deposit()
		if err != nil {
			return nil, err
		}
		keys[i] = t.ID
	}
	return New(m.client, nil).Transfers(m.who).Probe(ctx, keys...)
}

// Add imports some lines together, and sets their Account.
// Errors: *ImportError for the first line that has one; *ForbiddenError; those of the client.
func (m *Import) Add(ctx context.Context, lines []ImportLine) error {
	if err := m.Permitted(); err != nil {
		return err
	}
	if err := m.open(ctx, lines); err != nil {
		return err
	}
	if err := m.fund(ctx, lines); err != nil {
		return err
	}
	for i := range lines { // last, because a state or a maximum balance can block the deposit
		if err := m.setMaxBalance(ctx, &lines[i]); err != nil {
			return err
		}
		if err := m.setState(ctx, &lines[i]); err != nil {
			return err
		}
	}
	return nil
}

// open makes sure that the accounts exist and have their credit lines.
func (m *Import) open(ctx context.Context, lines []ImportLine) error {
	var openings []client.Opening
	for i := range lines {
		if err := m.openCompany(ctx, &lines[i]); err != nil {
			return err
		}
		if lines[i].Account == 0 {
			o := lines[i].Opening
			if lines[i].capsLater() {
				o.MaxBalance = nil
			}
			openings = append(openings, o)
		}
	}
	opened, err := m.client.OpenAccounts(ctx, openings...)
	if errors.Is(err, client.ErrOtherSettings) {
		err = m.acceptChanged(ctx, openings, opened)
	}
	if err != nil {
		return err
	}
	m.Accounts += len(lines)
	for i := range lines {
		switch l := &lines[i]; {
		case l.Account == 0:
			l.Account, opened = opened[0], opened[1:]
		case !l.Opening.CreditLine.IsZero(): // founding accounts start without one
			if err := m.setCreditLine(ctx, l); err != nil {
				return err
			}
		}
	}
	return nil
}

// acceptChanged accepts the accounts that have the settings of their openings now, since the bank
// compares only with the original ones. It opens the others again, and fills in their numbers.
func (m *Import) acceptChanged(ctx context.Context, openings []client.Opening, accounts []client.Account) error {
	infos, err := m.client.Describe(ctx, accounts...)
	if err != nil {
		return err
	}
	byName := map[string]*client.AccountInfo{}
	for i := range infos {
		byName[infos[i].Name] = &infos[i]
	}
	var others []client.Opening
	var positions []int
	for i, o := range openings {
		if now := byName[o.Name]; now == nil || !hasSettings(now, &o) {
			others = append(others, o)
			positions = append(positions, i)
		}
	}
	opened, err := m.client.OpenAccounts(ctx, others...)
	for n, account := range opened {
		accounts[positions[n]] = account
	}
	return err
}

func hasSettings(now *client.AccountInfo, o *client.Opening) bool {
	return now.Currency == string(o.Currency) && now.CreditLine == o.CreditLine.String() &&
		(o.MaxBalance == nil || now.MaxBalance == o.MaxBalance.String())
}

// depositsOf returns the deposits of the lines that have an amount, and those lines.
func depositsOf(lines []ImportLine) (deposits []client.Transfer, funded []*ImportLine, err error) {
	for i := range lines {
		if lines[i].Amount.IsZero() {
			continue
		}
		t, err := lines[i].deposit()
		if err != nil {
			return nil, nil, err
		}
		deposits = append(deposits, t)
		funded = append(funded, &lines[i])
	}
	return deposits, funded, nil
}

// fund pays in the opening balances as one batch.
func (m *Import) fund(ctx context.Context, lines []ImportLine) error {
	deposits, funded, err := depositsOf(lines)
	if err != nil {
		return err
	}
	undated, err := m.keepUndated(ctx, deposits)
	if err != nil {
		return err
	}
	m.Undated += undated
	if m.Deposits == 0 {
		n := min(len(deposits), importSample)
		if err := m.checkUntouched(ctx, deposits[:n], funded[:n]); err != nil {
			return err
		}
	}
	results, err := m.client.TransferBatch(ctx, deposits)
	var refused error
	for i := range results {
		switch r := &results[i]; {
		case r.Outcome == client.Committed:
			m.Deposits++
			if r.Already.IsZero() {
				m.New++
			}
		case refused == nil && (r.Outcome == client.Aborted || r.Reason == client.ReasonIDConflict):
			refused = &ImportError{ImportLine: *funded[i], Refusal: r}
		}
	}
	return cmp.Or(refused, err)
}

// keepUndated removes the dates of the deposits that were sent without them, as 0.3.0 sent all.
func (m *Import) keepUndated(ctx context.Context, deposits []client.Transfer) (committed int, err error) {
	var undated []client.Transfer
	var positions []int
	for i, t := range deposits {
		if t.EffectiveDate != "" {
			t.EffectiveDate = ""
			undated = append(undated, t)
			positions = append(positions, i)
		}
	}
	known, err := m.client.LookUp(ctx, undated)
	for n, k := range known {
		if k.Other == nil && k.Result.Outcome != "" {
			deposits[positions[n]] = undated[n]
		}
		if k.Result.Outcome == client.Committed {
			committed++
		}
	}
	return committed, err
}

// checkUntouched refuses accounts that have money, unless an import has paid into them. The file
// may have been exported from this very bank.
func (m *Import) checkUntouched(ctx context.Context, deposits []client.Transfer, lines []*ImportLine) error {
	accounts := make([]client.Account, len(lines))
	for i, l := range lines {
		accounts[i] = l.Account
	}
	infos, err := m.client.Describe(ctx, accounts...)
	if err != nil {
		return err
	}
	balances := map[client.Account]string{} // that have changed since the opening
	for _, info := range infos {
		initial := "0"
		if !info.Number().Opened() {
			initial = m.foundingBalance
		}
		if info.Balance != initial {
			balances[info.Number()] = info.Balance
		}
	}
	var earlier []client.Transfer
	var touched []*ImportLine
	for i, l := range lines {
		if balances[l.Account] != "" {
			earlier = append(earlier, deposits[i])
			touched = append(touched, l)
		}
	}
	known, err := m.client.LookUp(ctx, earlier)
	for i, k := range known {
		if k.Result.Outcome != client.Committed && k.Other == nil {
			return &ImportError{ImportLine: *touched[i], Balance: balances[touched[i].Account]}
		}
	}
	return err
}

// setCreditLine gives a founding account its credit line, unless it has it.
func (m *Import) setCreditLine(ctx context.Context, l *ImportLine) error {
	now, err := m.client.Balance(ctx, l.Account)
	if err != nil || now.CreditLine == l.Opening.CreditLine {
		return err
	}
	return m.client.ChangeAccount(ctx, l.Account, client.Settings{Version: now.Version, CreditLine: &l.Opening.CreditLine, State: now.State})
}

// setMaxBalance gives an account the maximum balance that it was not opened with, unless it has it.
func (m *Import) setMaxBalance(ctx context.Context, l *ImportLine) error {
	if !l.capsLater() {
		return nil
	}
	now, err := m.client.Balance(ctx, l.Account)
	if err != nil || now.MaxBalance == l.Opening.MaxBalance.String() {
		return err
	}
	return client.AccountPatch{MaxBalance: l.Opening.MaxBalance}.Apply(ctx, m.client, l.Account)
}
