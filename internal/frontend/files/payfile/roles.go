package payfile

// This file gives each column a role, or finds that it is harmless. It chooses between columns only
// where a header or the form of their cells leaves no doubt. refusal.go deals with the rest.

import (
	"errors"
	"slices"
	"unicode/utf8"
)

// assignRoles assigns the roles that --columns has not settled.
func (t *table) assignRoles(l *layout) {
	if l.header == nil {
		t.assignWithoutHeader(l)
	} else {
		for _, r := range slices.Concat(t.kind.roles, settingRoles) {
			t.assignByHeader(l, r)
		}
		t.assignUnderLetters(l)
	}
	for i := range l.columns {
		c := &l.columns[i]
		c.exported = c.exported || t.isExported(l, i)
		c.harmless = t.isHarmless(l, *c)
	}
	l.incomplete = slices.ContainsFunc(t.kind.roles, func(r role) bool { return t.lacks(l, r) })
}

// lacks reports whether no line can be read until the user names the column for a role.
func (t *table) lacks(l *layout, r role) bool {
	c := l.column(r)
	switch {
	case r == t.kind.party && l.index[r] >= 0: // people's names, perhaps beside their accounts
		return !c.chosen && c.form == formText && l.where(column.mayHoldAccounts) != nil
	case l.index[r] >= 0:
		return false
	case r == roleFrom:
		return t.options.From == ""
	case r == roleBalance: // a list of accounts needs none
		return !l.settled[r] && l.where(column.mayHoldMoney) != nil
	}
	return r == t.kind.party || r == roleAmount
}

// assignByHeader gives a role to the only column that claims it. Of several references, the first
// is used, because a reference moves no money.
func (t *table) assignByHeader(l *layout, r role) {
	if l.settled[r] {
		return
	}
	found := t.claimants(l, r)
	if len(found) != 1 && (len(found) == 0 || r != roleReference) {
		return
	}
	c := l.columns[found[0]]
	if r == roleFrom && t.options.From != "" && c.form == formText && c.constant {
		return // the name of the company whose account --from gives
	}
	l.assign(found[0], r)
	if r == roleTo && t.kind.roleOf(c.heading) != r && c.form != formName {
		l.doubt = errors.New("no header clearly names the payee: name its column with --columns to=" + columnLetter(found[0]))
	}
}

// claimants returns the columns whose headers have the best claim to a role.
func (t *table) claimants(l *layout, r role) []int {
	found := l.where(func(c column) bool { return t.kind.roleOf(c.heading) == r })
	fallbacks := l.where(func(c column) bool { return t.kind.fallbackOf(c.heading) == r && t.mayFallBack(l, c, r) })
	if r.isAccount() && slices.ContainsFunc(slices.Concat(found, fallbacks), func(i int) bool { return l.columns[i].form.isAccount() }) {
		// In "Payee,Account", the first column may have the names of people.
		found = slices.DeleteFunc(found, func(i int) bool { return l.columns[i].form == formText })
	}
	if len(found) == 0 {
		return fallbacks
	}
	return found
}

// mayFallBack reports whether the cells of a column bear out a fallback header.
func (t *table) mayFallBack(l *layout, c column, r role) bool {
	switch r {
	case roleTo: // a number under "Account" could be an accounting code
		payerKnown := t.options.From != "" || l.index[roleFrom] >= 0
		return payerKnown && (c.form == formName || l.sampled == 0 && len(l.where(column.mayNamePayee)) == 1)
	case roleID:
		return !c.gaps
	}
	return true
}

func (c column) mayNamePayee() bool {
	return paymentKind.roleOf(c.heading) == roleTo || paymentKind.fallbackOf(c.heading) == roleTo
}

// assignUnderLetters reads a header such as x,y,amt as payer, payee and amount. That holds only for
// the numbered accounts of a course; see checkDoubt.
func (t *table) assignUnderLetters(l *layout) {
	if t.kind != paymentKind || t.options.From != "" || len(l.columns) < 3 {
		return
	}
	for i, c := range l.columns[:3] {
		isLetter := utf8.RuneCountInString(c.name) == 1 && !c.isCode() || i > 0 && c.text == ""
		if !isLetter && c.role != t.kind.roles[i] || i < 2 && c.form != formInteger && c.form != formUnknown {
			return
		}
	}
	if !l.positional(t.kind) && l.fillPlaces(t.kind) {
		l.doubt = errors.New("the header does not say who pays: pass --columns from=A,to=B,amount=C, or --columns from=B,to=A,amount=C")
	}
}

// assignWithoutHeader reads the columns in their usual order. With --from, the payee is instead the
// only column of account names, and the amount is the only column of numbers, after it.
func (t *table) assignWithoutHeader(l *layout) {
	if t.kind == accountKind && len(t.choices) == 0 {
		for i, r := range t.kind.roles[:5] {
			l.assign(i, r)
		}
		return
	}
	if (t.options.From == "" || l.index[roleFrom] >= 0) && l.fillPlaces(t.kind) {
		return
	}
	names := l.where(func(c column) bool { return c.form == formName && !t.isPayer(c) })
	if l.index[t.kind.party] < 0 && len(names) == 1 {
		l.assign(names[0], t.kind.party)
	}
	numbers := l.where(func(c column) bool { return c.form.isNumber() })
	hasTitle := len(t.top) > 0 // it could be a header that says what the numbers are
	if !l.settled[t.kind.money] && !hasTitle && len(numbers) == 1 && numbers[0] > l.index[roleTo] {
		l.assign(numbers[0], t.kind.money)
	}
}

// isPayer reports whether a column only repeats the account of --from.
func (t *table) isPayer(c column) bool {
	return c.constant && c.first != "" && c.first == t.options.From
}

// fillPlaces gives the first three roles their usual columns, if those are free and no such role is
// elsewhere. It reports whether that is so.
func (l *layout) fillPlaces(k *kind) bool {
	var missing []int
	for i, r := range k.roles[:3] {
		switch {
		case l.index[r] == i, l.index[r] < 0 && l.settled[r]:
		case l.index[r] >= 0, i >= len(l.columns), !l.columns[i].isFree():
			return false
		default:
			missing = append(missing, i)
		}
	}
	for _, i := range missing {
		l.assign(i, k.roles[i])
	}
	return true
}

// checkDoubt refuses a payment whose columns were taken on trust, unless it has the form x, y, amt
// with numbered accounts.
func (l *layout) checkDoubt(p *Payment) error {
	if l == nil || l.positional(paymentKind) && p.Founding() {
		return nil
	}
	return l.doubt
}

// isHarmless reports whether the header of a column lets it be ignored. A cell can still overrule
// that; see objection.
func (t *table) isHarmless(l *layout, c column) bool {
	r, fallback := t.kind.roleOf(c.heading), t.kind.fallbackOf(c.heading)
	switch {
	case l.header == nil:
		return true
	case r != roleNone: // --columns or a better header has decided against it
		return l.settled[r] || r == roleReference || r.isAccount() && c.form == formText
	case c.exported:
		return true
	case fallback == roleID:
		return l.settled[roleID]
	case fallback.isAccount():
		return c.form == formText
	case payslipHeaders[c.bare]:
		return t.kind == paymentKind && slices.ContainsFunc(l.columns, func(c column) bool { return c.bare == "netpay" })
	}
	return harmlessHeaders[c.name]
}

// isExported reports whether column i is one that raftbank's exports add to those that are read, or
// the index of a data frame.
func (t *table) isExported(l *layout, i int) bool {
	c := l.columns[i]
	if c.text == "" {
		return l.header != nil && i == 0 && c.form == formInteger
	}
	if !exportHeaders[t.kind.money][c.name] {
		return false
	}
	if t.kind == accountKind {
		return c.name == "account" || l.index[roleBalance] >= 0 || l.settled[roleBalance] || !c.form.isNumber()
	}
	return slices.ContainsFunc(l.columns, func(c column) bool { return actorHeaders[c.name] })
}

func (c column) isFree() bool { return c.role == roleNone && !c.chosen }

func (c column) mayHoldAccounts() bool {
	return c.form == formName || c.form.isAccount() && !c.isExplained()
}

// isExplained reports whether it is known what a column without a role contains.
func (c column) isExplained() bool { return c.exported || c.harmless && c.text != "" }

func (c column) mayHoldMoney() bool {
	return c.form.isNumber() && !c.isCode() && !c.isExplained()
}

// where returns the columns that pass a test, of those without a role that the user has not named.
func (l *layout) where(test func(column) bool) (found []int) {
	for i, c := range l.columns {
		if c.isFree() && test(c) {
			found = append(found, i)
		}
	}
	return found
}
