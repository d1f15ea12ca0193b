package payfile

// This file gives the columns their roles. A required role needs --columns, a clear header, the
// order of a file without a header, or the only column of account names. unclear.go has the
// refusals for everything else.

import (
	"cmp"
	"slices"
)

// assignRoles assigns the roles that --columns has not settled.
func (t *table) assignRoles(l *layout, settled [roleCount]bool) error {
	for _, r := range t.kind.roles {
		if !settled[r] {
			if err := t.assignByHeader(l, r); err != nil {
				return err
			}
		}
	}
	l.dropLonePreposition()
	if t.kind == accountKind {
		return t.assignAccountRoles(l, settled)
	}
	if !t.assignByPosition(l) {
		if err := t.assignPaymentRoles(l); err != nil {
			return err
		}
	}
	t.classifyNumbers(l)
	return nil
}

func (t *table) assignPaymentRoles(l *layout) error {
	if err := t.checkPayer(l); err != nil {
		return err
	}
	if err := t.assignAccounts(l, roleTo); err != nil {
		return err
	}
	if err := t.checkRivals(l, roleFrom); err != nil {
		return err
	}
	return t.assignMoney(l)
}

func (t *table) assignAccountRoles(l *layout, settled [roleCount]bool) error {
	if l.header == nil && len(t.choices) == 0 {
		for i, r := range t.kind.roles[:5] {
			l.assign(i, r)
		}
		return nil
	}
	if l.header == nil {
		l.fillPlaces(t.kind, settled)
	}
	if err := t.assignAccounts(l, roleName); err != nil {
		return err
	}
	isList := l.index[roleBalance] < 0 && (l.index[roleCurrency] >= 0 || l.index[roleType] >= 0)
	if settled[roleBalance] || isList && l.where(column.couldBeBalance) == nil {
		return nil
	}
	return t.assignMoney(l)
}

// fillPlaces gives the first three roles their columns in a file without a header, if they are free
// and the other roles are in their places too. It reports whether that is so.
func (l *layout) fillPlaces(k *kind, settled [roleCount]bool) bool {
	var missing []int
	for i, r := range k.roles[:3] {
		switch {
		case l.index[r] == i, l.index[r] < 0 && settled[r]:
		case l.index[r] >= 0, i >= len(l.columns), !l.columns[i].isFree(), l.columns[i].isCounter():
			return false
		default:
			missing = append(missing, i)
		}
	}
	for _, i := range missing {
		l.assign(i, k.roles[i])
		l.columns[i].unclear = l.header != nil
	}
	return true
}

// assignByPosition reads the first three columns as payer, payee and amount, and reports whether it
// did. Under a header that does not say so, only numbered accounts are read in that order.
func (t *table) assignByPosition(l *layout) bool {
	if t.options.From != "" && l.index[roleFrom] < 0 {
		return false
	}
	if l.header == nil {
		return l.fillPlaces(t.kind, [roleCount]bool{})
	}
	isNamed := func(c column) bool { return c.form != formInteger && c.form != formUnknown }
	if len(l.columns) < 3 || slices.ContainsFunc(l.columns[:2], isNamed) || !l.thirdIsAmount() {
		return false
	}
	if !l.fillPlaces(t.kind, [roleCount]bool{}) {
		return false
	}
	if l.columns[0].unclear || l.columns[1].unclear {
		l.doubt = l.whoPays(0, 1)
	} else if l.columns[2].unclear {
		l.doubt = l.notNamed(roleAmount, []int{2})
	}
	return true
}

// thirdIsAmount reports whether the third column is named as the amount, or is the only one that
// can be it.
func (l *layout) thirdIsAmount() bool {
	c := l.columns[2]
	if c.role == roleAmount && !c.unclear {
		return true
	}
	isOther := c.namesOtherThing() || c.has(nameWord|stateWord) || c.is(invoiceHeader) || c.is(documentHeader)
	if isOther && !c.looksPayable() && !(len(l.columns) == 3 && c.is(quantityHeader)) {
		return false
	}
	return !slices.ContainsFunc(l.where(column.couldBeMoney), func(i int) bool { return i > 2 })
}

func (c column) isFree() bool { return c.role == roleNone && !c.chosen }

// holdsAccounts reports whether a column holds accounts: either its cells can be nothing else, or
// they could be accounts and the header says that they are.
func (c column) holdsAccounts() bool {
	return c.form == formName || c.form.isAccount() && c.has(accountWord) && !c.has(unknownWord)
}

// holdsNames reports whether a column holds something other than accounts, such as people's names.
func (c column) holdsNames() bool { return c.form == formText || c.first == "" && c.has(otherWord) }

// assignByHeader gives a role to the column whose header fits best. The cells decide between a party's
// name and its account, and between headers that fit equally well.
func (t *table) assignByHeader(l *layout, r role) error {
	var best []int
	bestScore, bestRank := 0, 0
	for i, c := range l.columns {
		named, rank := t.kind.classify(c.heading, c.first)
		if named != r || !c.isFree() || r == roleAmount && c.detail {
			continue
		}
		score := 4 * rank
		if r.isAccount() && c.form.isAccount() && rank > rankUnclear {
			score += 40
		}
		switch {
		case r == roleName && c.form == formName && rank > rankUnclear:
			score += 8
		case r.isAccount() && c.form == formName:
			score += 2
		case r.isAccount() && rank == rankUnclear && c.holdsAccounts(), r.isMoney() && (c.form.isNumber() || c.form == formUnknown):
			score++
		}
		if score > bestScore {
			best, bestScore, bestRank = nil, score, rank
		}
		if score == bestScore {
			best = append(best, i)
		}
	}
	if best == nil {
		return nil
	}
	last := best[len(best)-1]
	rivalsLast := func(i int) bool { return i != last && max(l.columns[i].finality(), 1) >= l.columns[last].finality() }
	if r == roleAmount && l.numbersBefore(last) != nil && !slices.ContainsFunc(best, rivalsLast) { // Amount, Fee, Payout
		best = []int{last}
	}
	if r == roleCreditLine && !slices.ContainsFunc(best, func(i int) bool { return l.columns[i].grantsCredit() }) {
		best = best[:1] // readLimit refuses it, with better advice than a choice
	}
	onlyNames := r.isAccount() && !slices.ContainsFunc(best, func(i int) bool { return !l.columns[i].holdsNames() }) // see assignAccounts
	if len(best) > 1 && !onlyNames && r != roleReference && r != roleDate && r != roleCurrency && r != roleType {
		return l.either(r, best)
	}
	l.assign(best[0], r)
	l.columns[best[0]].unclear = bestRank == rankUnclear && (r.isAccount() || r == t.kind.money)
	return nil
}

// dropLonePreposition takes a role away from a header such as "a" unless the other direction is named
// too: in "a,b,c" it is only a letter.
func (l *layout) dropLonePreposition() {
	for _, pair := range [][2]role{{roleFrom, roleTo}, {roleTo, roleFrom}} {
		if i := l.index[pair[0]]; i >= 0 && l.index[pair[1]] < 0 && !l.columns[i].chosen && !l.columns[i].has(payerSide|payeeSide) {
			l.unassign(pair[0])
		}
	}
}

// candidates returns the columns without a role whose cells could be the accounts of r. A column
// after the amount with a header such as "Expense account" describes the payment, and is not a
// candidate.
func (t *table) candidates(l *layout, r role) []int {
	own, other := payeeSide, payerSide
	if r == roleFrom {
		own, other = other, own
	}
	found := l.where(func(c column) bool {
		isPayer := r == roleTo && c.constant && c.first == t.options.From
		return c.isFree() && c.holdsAccounts() && (r == roleName || !c.has(other)) && !isPayer && !c.has(referenceWord|noteWord|dateWord)
	})
	sure := slices.ContainsFunc(found, func(i int) bool {
		c := l.columns[i]
		return c.form == formName && c.has(accountWord) && !c.has(unknownWord)
	})
	return slices.DeleteFunc(found, func(i int) bool {
		c, money := l.columns[i], l.index[t.kind.money]
		return sure && c.form != formName || money >= 0 && i > money && c.has(unknownWord) && !c.has(own)
	})
}

// assignAccounts finds the column of the payees, or of the names in a file of accounts. Unless a
// clear header is above it, it must be the only column of account names, and its header must not
// have an unknown word.
func (t *table) assignAccounts(l *layout, r role) error {
	i, c := l.index[r], *l.column(r)
	holdsPeople := !c.chosen && c.holdsNames() && (c.first != "" || c.unclear)
	if i >= 0 && !holdsPeople && (!c.unclear || c.form != formName) {
		if err := t.checkRivals(l, r); err != nil || !l.column(r).unclear {
			return err
		}
		return t.unclearAccounts(l, r)
	}
	l.unassign(r)
	found := t.candidates(l, r)
	if holdsPeople && !c.constant { // different people do not share an account
		found = slices.DeleteFunc(found, func(j int) bool { return l.columns[j].constant })
	}
	sole := len(found) == 1 && l.columns[found[0]].form == formName && !l.columns[found[0]].has(unknownWord)
	switch {
	case sole && (holdsPeople || found[0] == i || i < 0 && !t.mayDescribe(l, found[0])):
		l.assign(found[0], r)
	case len(found) == 0 && holdsPeople && !c.unclear:
		l.assign(i, r) // each line reports why its cell is no account
	default:
		return t.unclearAccounts(l, r)
	}
	return nil
}

// mayDescribe reports whether the accounts in column i may only describe the line, because another
// column has as good a claim.
func (t *table) mayDescribe(l *layout, i int) bool {
	c, money := l.columns[i], l.index[t.kind.money]
	for _, j := range l.where(column.isFree) {
		other := l.columns[j]
		switch {
		case j == i, other.constant && other.first == t.options.From:
		case other.form == formName && !c.has(accountWord):
			return true
		case other.couldBeAccounts() && j < money && (money < i || !c.isSpare() || c.text == "" && l.header != nil):
			return true
		}
	}
	return false
}

// checkPayer refuses a payer that no clear header names. With --from the header need not be clear,
// because every line has to name that account.
func (t *table) checkPayer(l *layout) error {
	i, c := l.index[roleFrom], l.column(roleFrom)
	given := t.options.From != ""
	if !given && (i < 0 || c.unclear) {
		return t.unclearPayer(l)
	}
	if c.chosen || c.form != formText {
		return nil
	}
	found := t.candidates(l, roleFrom)
	isPayers := func(j int) bool { return j == i+1 || l.columns[j].has(payerSide) }
	if given && c.constant && !slices.ContainsFunc(found, isPayers) {
		l.unassign(roleFrom) // the name of the account that --from gives
	} else if found != nil {
		return l.notNamed(roleFrom, found)
	}
	return nil
}

// assignMoney refuses a column of money that no clear header names. A file without a header may
// have one column of numbers, after the accounts. It must have no title, which could be a header.
func (t *table) assignMoney(l *layout) error {
	r := t.kind.money
	if l.index[r] >= 0 && !l.column(r).unclear {
		return nil
	}
	l.unassign(r)
	found := l.where(column.couldBeMoney)
	if l.header == nil && len(t.top) == 0 && len(found) == 1 && found[0] > l.index[roleTo] {
		l.assign(found[0], r)
		return nil
	}
	if found == nil {
		found = l.where(func(c column) bool { return c.isFree() && c.form.isNumber() && !c.isCounter() })
	}
	for _, i := range found {
		if r == roleBalance && l.columns[i].mayBeOwed() {
			return l.owed(i)
		}
	}
	return cmp.Or(l.notNamed(r, found), t.noColumn(r))
}

func (c column) couldBeAccounts() bool {
	return c.isSpare() && c.form.isAccount() && !c.has(currencyWord)
}

func (c column) couldBeMoney() bool {
	return c.isFree() && (c.looksPayable() || c.form.isNumber() && c.isSpare())
}

// couldBeBalance is false for "account", which has the numbers of accounts in raftbank's exports.
func (c column) couldBeBalance() bool {
	isSum := c.form != formText && isNumber(c.first) && !c.isCounter() && !c.has(idWord|dateWord)
	return c.isFree() && c.key() != "account" && (c.looksPayable() || c.has(balanceWord) || isSum)
}

// isSpare reports whether a column has no role, and its header does not rule out a required one.
func (c column) isSpare() bool {
	return c.isFree() && !c.isCounter() && !c.has(dateWord|otherWord|noteWord|referenceWord)
}

// checkRivals handles a column of numbers or codes, such as "Payee ID", beside another column that
// holds accounts too. Account names take the role from an id; otherwise the user has to choose.
func (t *table) checkRivals(l *layout, r role) error {
	i := l.index[r]
	if !r.isAccount() || i < 0 || l.positional(t.kind) && !l.columns[i].unclear {
		return nil
	}
	c, money := l.columns[i], l.index[t.kind.money]
	if c.chosen || c.form != formInteger && c.form != formWord || c.has(accountWord) && !c.unclear {
		return nil
	}
	weak, opposite := c.unclear || c.has(idWord|numberWord), roleFrom
	if r == roleFrom {
		opposite = roleTo
	}
	rivals := slices.DeleteFunc(t.candidates(l, r), func(j int) bool {
		switch rival, other := l.columns[j], l.index[opposite]; {
		case other >= 0 && (i < other) != (j < other), r == roleFrom && j < i, l.positional(t.kind) && (j > money || rival.form != formName):
			return true // it is beside the other party, or an addition to the usual three columns
		case rival.form == formName:
			return !weak && !rival.has(accountWord)
		default:
			return r == roleName || rival.form != c.form && !c.has(idWord|numberWord) || !weak && j > money
		}
	})
	if len(rivals) == 0 {
		return nil
	}
	if j := rivals[0]; len(rivals) == 1 && weak && r != roleFrom && j < money && l.columns[j].form == formName && !l.columns[j].has(unknownWord) {
		l.unassign(r)
		l.assign(j, r)
		return nil
	}
	return l.either(r, append([]int{i}, rivals...))
}
