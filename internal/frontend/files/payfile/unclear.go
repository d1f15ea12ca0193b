package payfile

// This file has the refusals of a header that leaves a role open. Each offers the --columns of
// every reading, so a batch that was begun with any of them can be resumed or reversed.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

const passFrom = "if one account pays every line, pass --from ACCOUNT"

// either is the error for a role that several columns fit.
func (l *layout) either(r role, columns []int) error {
	return fmt.Errorf("both %s and %s could be the %s: choose one with %s", l.label(columns[0]), l.label(columns[1]), r, l.offer(r, columns))
}

// notNamed is the error for a role that some columns could have. It is nil if there are none.
func (l *layout) notNamed(r role, columns []int) error {
	if len(columns) == 0 {
		return nil
	}
	return fmt.Errorf("no header clearly names the %s: choose it with %s", r, l.offer(r, columns))
}

// noColumn is the error for a role that no column fits.
func (t *table) noColumn(r role) error {
	example := t.kind.example
	if t.options.From != "" {
		example = "to=A,amount=B"
	}
	return fmt.Errorf("no header says which column is the %s: name the columns, as in --columns %s", r, example)
}

// whoPays is the error for two columns of accounts that could pay in either direction.
func (l *layout) whoPays(first, second int) error {
	one := func(from, to int) string {
		return fmt.Sprintf("--columns from=%s,to=%s if %s pays", columnLetter(from), columnLetter(to), l.label(from))
	}
	return errors.New("the header does not say who pays: pass " + one(first, second) + ", or " + one(second, first))
}

// unclearPayer is the error for a file that needs a column of payers, and has no clear one.
func (t *table) unclearPayer(l *layout) error {
	l.unassign(roleFrom)
	if l.column(roleTo).unclear || l.column(roleTo).holdsNames() {
		l.unassign(roleTo)
	}
	found := t.accountColumns(l)
	if l.index[roleTo] < 0 && len(found) > 2 && l.index[roleAmount] < 0 && l.columns[found[2]].form == formInteger {
		found = found[:2] // the third is the amount
	}
	switch {
	case l.index[roleTo] < 0 && len(found) == 2 && l.columns[found[0]].form != l.columns[found[1]].form: // one may be an employee number
		return fmt.Errorf("%s. Otherwise %w", passFrom, l.whoPays(found[0], found[1]))
	case l.index[roleTo] < 0 && len(found) == 2:
		return l.whoPays(found[0], found[1])
	case l.index[roleTo] >= 0 && len(found) > 0, len(found) > 2:
		return fmt.Errorf("no header clearly names the payer: %s, or else choose it with %s", passFrom, l.offer(roleFrom, found))
	}
	return fmt.Errorf("no header says which column is the payer: %s, or name the column with --columns from=COLUMN", passFrom)
}

// unclearAccounts is the error for payees or names that no clear header names. A table without rows
// is not refused for that: the rows may be all that is needed to show the column.
func (t *table) unclearAccounts(l *layout, r role) error {
	l.unassign(r)
	err := cmp.Or(l.notNamed(r, t.accountColumns(l)), t.noColumn(r))
	free := l.where(column.isFree)
	if l.sampled > 0 || l.header == nil || free == nil {
		return err
	}
	l.assign(free[0], r)
	l.doubt = err
	return nil
}

// accountColumns returns the columns without a role that could have accounts. Beside two columns of
// account names, it leaves out those of numbers and words.
func (t *table) accountColumns(l *layout) []int {
	names := l.where(func(c column) bool { return c.isFree() && c.form == formName })
	if len(names) >= 2 && l.index[roleFrom] < 0 && t.options.From == "" {
		return names
	}
	found := l.where(func(c column) bool {
		isParty := c.isFree() && c.form.isAccount() && (c.form == formName || c.has(payerSide|payeeSide|accountWord))
		return isParty || c.couldBeAccounts() && !c.looksPayable()
	})
	return slices.DeleteFunc(found, func(i int) bool { return l.columns[i].constant && l.columns[i].first == t.options.From })
}

// checkDoubt refuses a payment under an unclear header, unless it has the form x, y, amt with
// numbered accounts.
func (l *layout) checkDoubt(p *Payment) error {
	if l == nil || l.doubt == nil || l.positional(paymentKind) && p.Founding() {
		return nil
	}
	return l.doubt
}
