package payfile

// This file gives the columns their roles. Clear headers and the order of a file without a header
// decide first, and the form of the cells settles what they leave open.

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const passFrom = "if one account pays every line, pass --from ACCOUNT"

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
	if err := t.replaceNames(l); err != nil {
		return err
	}
	if err := t.assignMissing(l, settled); err != nil {
		return err
	}
	for _, r := range t.kind.roles {
		if err := t.checkRivals(l, r); err != nil {
			return err
		}
	}
	if t.kind == paymentKind {
		t.classifyNumbers(l)
		return t.checkDirection(l)
	}
	if l.header == nil && len(t.choices) == 0 {
		l.assign(3, roleCreditLine)
		l.assign(4, roleState)
	} else if free := l.where(column.isFree); l.positional(t.kind) && l.index[roleCreditLine] == 3 && l.index[roleState] < 0 && !settled[roleState] &&
		slices.Contains(free, 4) && l.columns[4].first != "" && stateOf(l.columns[4].first) != "" {
		l.guess(4, roleState)
	}
	return nil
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
		if r.isAccount() && c.form.isAccount() && rank > rankGuess {
			score += 40
		}
		switch {
		case r == roleAmount && c.isMonthlyAmount(): // only if no other header names the amount
			score--
		case r == roleName && c.form == formName && rank > rankGuess:
			score += 8
		case r.isAccount() && c.form == formName:
			score += 2
		case r.isAccount() && rank == rankGuess && c.holdsAccounts(), r.isMoney() && (c.form.isNumber() || c.form == formUnknown):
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
	onlyNames := r.isAccount() && !slices.ContainsFunc(best, func(i int) bool { return !l.columns[i].holdsNames() }) // see replaceNames
	if len(best) > 1 && !onlyNames && r != roleReference && r != roleDate && r != roleCurrency && r != roleType {
		return l.either(r, best)
	}
	l.assign(best[0], r)
	l.columns[best[0]].guess = bestRank == rankGuess && (r.isAccount() || r.isMoney())
	return nil
}

// either is the error for a role that several columns fit.
func (l *layout) either(r role, columns []int) error {
	return fmt.Errorf("both %s and %s could be the %s: choose one with %s", l.label(columns[0]), l.label(columns[1]), r, l.offer(r, columns))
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

// take gives a role to a column because of its cells. The user is warned unless they are account names
// under a header that suggests nothing else.
func (l *layout) take(i int, r role) {
	c := &l.columns[i]
	if old := l.index[r]; old >= 0 {
		c.senses |= l.columns[old].senses & (payerSide | payeeSide) // "Account" beside "Payee" is the payee's
	}
	l.unassign(r)
	l.assign(i, r)
	c.guess = r == roleFrom || c.form != formName || c.has(unknownWord)
}

// replaceNames moves a role from a column of people's names to the column of their accounts.
func (t *table) replaceNames(l *layout) error {
	named := l.where(func(c column) bool {
		return c.role.isAccount() && c.holdsNames() && (c.first != "" || c.guess && c.role == roleTo)
	})
	for _, i := range named {
		r := l.columns[i].role
		// Different people do not share an account, so rule out a constant column if the names
		// vary. This rule is not used to choose between several columns of integers.
		found := t.candidates(l, r)
		if len(found) == 1 || slices.ContainsFunc(found, func(j int) bool { return l.columns[j].form != formInteger }) {
			found = slices.DeleteFunc(found, func(j int) bool { return l.columns[j].constant && !l.columns[i].constant })
		}
		switch {
		case len(found) == 2 && len(named) == 2 && !slices.ContainsFunc(named, func(j int) bool { return !slices.Contains(found, j+1) }):
			l.take(i+1, r) // Payer, Account, Payee, Account
		case r == roleFrom && t.options.From != "" && l.columns[i].constant && !slices.ContainsFunc(found, func(j int) bool { return j == i+1 || l.columns[j].has(payerSide) }):
			l.unassign(r) // the name of the account that --from gives
		case len(found) > 1:
			return l.either(r, found)
		case len(found) == 1:
			l.take(found[0], r)
		}
	}
	return nil
}

// missingRoles returns the required roles that have no column. places has their columns in a file
// without a header, or is nil if the table does not have that order.
func (t *table) missingRoles(l *layout, settled [roleCount]bool) (missing []role, places []int) {
	inPlace := true
	for i, r := range t.kind.roles[:3] {
		switch {
		case l.index[r] >= 0:
			inPlace = inPlace && l.index[r] == i
		case r == roleFrom && t.options.From != "":
			inPlace = false
		case r == roleBalance && settled[r]:
		case r == roleCurrency && (settled[r] || l.header != nil && l.index[roleBalance] >= 0 && (l.index[roleBalance] != 2 || l.columns[1].senses != unknownWord || !l.columns[1].isFree())):
			// The balances have to name their currencies.
		case r == roleCurrency && l.header == nil && l.index[roleBalance] == 1: // likewise
		default:
			missing, places = append(missing, r), append(places, i)
			inPlace = inPlace && i < len(l.columns) && l.columns[i].isFree() && !l.columns[i].isCounter()
		}
	}
	if !inPlace {
		places = nil
	}
	return missing, places
}

// assignMissing assigns the required roles that no header names. It first tries the positions that
// the roles have in a file without a header. Next it takes the remaining columns, if there are
// exactly enough. Otherwise it looks for columns whose cells fit.
func (t *table) assignMissing(l *layout, settled [roleCount]bool) error {
	missing, places := t.missingRoles(l, settled)
	listed := l.index[roleName] >= 0 && (l.index[roleCurrency] >= 0 || l.index[roleType] >= 0)
	if listed && slices.Contains(missing, roleBalance) && places == nil && l.where(column.couldBeBalance) == nil {
		return nil // a list of new accounts
	}
	if listed && settled[roleBalance] && l.index[roleBalance] < 0 && places == nil && l.where(column.couldBeCurrency) == nil {
		return nil // the same list, after the user has confirmed that it has no balances
	}
	if places == nil {
		places = l.where(func(c column) bool { return c.text != "" && c.isSpare() })
	}
	fit := len(places) == len(missing)
	for n := 0; fit && l.header != nil && n < len(missing); n++ {
		f := l.columns[places[n]].form
		fit = !(missing[n].isAccount() && f == formText || missing[n].isMoney() && f == formName)
	}
	for n, r := range missing {
		if fit {
			l.guess(places[n], r)
		} else if err := t.assignByCells(l, r, missing); err != nil {
			return err
		}
		if r.isMoney() {
			if err := l.checkGuessedMoney(t.kind); err != nil {
				return err
			}
		}
	}
	// With --from, the only column of account names can only be the payees.
	if i := l.index[roleTo]; i >= 0 && l.index[roleFrom] < 0 && l.columns[i].form == formName && len(t.candidates(l, roleTo)) == 0 {
		l.columns[i].guess = l.columns[i].guess && l.columns[i].has(unknownWord)
	}
	return nil
}

// numbersAccounts reports whether a column has the header of account numbers in raftbank's exports.
func (c column) numbersAccounts() bool { return c.key() == "account" }

func (c column) couldBeCurrency() bool { return c.text != "" && c.isSpare() && !c.numbersAccounts() }

func (c column) couldBeBalance() bool {
	if c.numbersAccounts() {
		return false
	}
	return c.isFree() && (c.looksPayable() || c.has(balanceWord) || c.form != formText && isNumber(c.first) && !c.isCounter() && !c.has(idWord|dateWord))
}

// isSpare reports whether a column has no role, and its header does not rule out a required one.
func (c column) isSpare() bool {
	return c.isFree() && !c.isCounter() && !c.has(dateWord|otherWord|noteWord|referenceWord)
}

// assignByCells gives a required role to the one column whose cells fit it.
func (t *table) assignByCells(l *layout, r role, missing []role) error {
	var found, possible []int
	switch {
	case r.isAccount():
		found, possible = t.candidates(l, r), l.where(func(c column) bool { return c.isSpare() && c.form.isAccount() })
		other := slices.IndexFunc(possible, func(i int) bool { return !slices.Contains(found, i) })
		if len(found) == 1 && other >= 0 && (l.columns[found[0]].form != formName || l.columns[found[0]].has(unknownWord)) {
			found = []int{min(found[0], possible[other]), max(found[0], possible[other])}
		} else if len(found) == 1 && l.sampled > 1 && l.columns[found[0]].constant && l.columns[found[0]].form != formName {
			found = nil // one number in every line is more likely a code
		}
	case r.isMoney():
		possible = l.where(func(c column) bool { return c.isFree() && (c.looksPayable() || c.form.isNumber() && c.isSpare()) })
		found = slices.DeleteFunc(slices.Clone(possible), func(i int) bool {
			if l.header == nil { // a title could be a header that says something else
				return len(t.top) > 0 || i < l.index[roleTo] || len(possible) > 1
			}
			return !l.columns[i].isSpare() || !l.columns[i].looksPayable()
		})
	}
	switch {
	case r == roleFrom && slices.Contains(missing, roleTo) && len(found) == 2:
		return l.whoPays(found[0], found[1])
	case r == roleFrom && (len(found) != 1 || slices.Contains(missing, roleTo) || l.columns[found[0]].form != formName || l.columns[found[0]].has(unknownWord)):
		return fmt.Errorf("no header says which column is the payer: %s, or name the column with --columns from=COLUMN", passFrom)
	case len(found) > 1:
		return l.either(r, found)
	case len(found) == 1 && r.isAccount():
		l.take(found[0], r)
	case len(found) == 1:
		l.guess(found[0], r)
	case len(possible) > 0:
		return fmt.Errorf("no header clearly names the %s: choose it with %s", r, l.offer(r, possible))
	default:
		return fmt.Errorf("no header says which column is the %s: name the columns, as in --columns %s", r, t.exampleColumns())
	}
	return nil
}

func (t *table) exampleColumns() string {
	if t.options.From != "" {
		return "to=A,amount=B"
	}
	return t.kind.example
}

// checkRivals handles a column of numbers or codes, such as "Payee ID", beside another column that
// holds accounts too. Account names take the role from an id; otherwise the user has to choose.
func (t *table) checkRivals(l *layout, r role) error {
	i := l.index[r]
	if !r.isAccount() || i < 0 || l.positional(t.kind) && !l.columns[i].guess {
		return nil
	}
	c, money := l.columns[i], l.index[t.kind.money]
	if c.chosen || c.form != formInteger && c.form != formWord || c.has(accountWord) && !c.guess {
		return nil
	}
	weak, opposite := c.guess || c.has(idWord|numberWord), roleFrom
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
		l.take(j, r)
		return nil
	}
	return l.either(r, append([]int{i}, rivals...))
}

// numbered matches what tells "Account 1" from "Account 2", or "Party A" from "Party B".
var numbered = regexp.MustCompile(`[ _.]?\d$|[ _]\pL$`)

// checkDirection doubts a guess that puts the payer after the payee, which is the reverse of a file
// without a header. "Employee" and "Employer" say who pays a salary, but not who pays a repayment.
// It also doubts two headers that are alike, unless the columns are in the order of a file without
// a header.
func (t *table) checkDirection(l *layout) error {
	from, to := l.index[roleFrom], l.index[roleTo]
	if from < 0 || l.positional(t.kind) {
		return nil
	}
	payer, payee, amount := l.columns[from], l.columns[to], l.columns[l.index[roleAmount]]
	alike := payer.guess && payee.guess && !payer.has(payerSide) && numbered.ReplaceAllString(payer.text, "") == numbered.ReplaceAllString(payee.text, "")
	isBusiness := !strings.Contains(payer.words, "customer") // a payout can also go to a customer
	switch {
	case from < to && !alike:
	case payer.chosen || payee.chosen || !payer.guess || payer.has(payerWord|payerHint):
	case payee.form != formName && !payer.has(payerSide) && (payer.form == formName || payee.has(idWord|numberWord)):
		return fmt.Errorf("%s could be the payer or the payee's account: %s and --columns to=%s, or else pass --columns from=%[3]s", l.label(from), passFrom, columnLetter(from))
	case payee.has(payeeWord|payeeHint) || payee.has(payeeSmall) && payer.has(payerSmall):
	case amount.isFinal() && isBusiness && (amount.has(wageWord) || amount.isNet() && (amount.due || payer.has(payerParty))):
	case payer.has(payerParty) && payee.has(payeeParty) && (amount.isPrice() && !amount.guess || strings.Contains(payer.words, "soll")):
	case t.options.From != "": // every line has to name that payer
	case t.options.CanConfirm:
		l.doubt = l.whoPays(min(from, to), max(from, to))
	default:
		return l.whoPays(min(from, to), max(from, to))
	}
	return nil
}

// whoPays is the error for two columns of accounts that could pay in either direction.
func (l *layout) whoPays(first, second int) error {
	one := func(from, to int) string {
		return fmt.Sprintf("--columns from=%s,to=%s if %s pays", columnLetter(from), columnLetter(to), l.label(from))
	}
	return errors.New("the header does not say who pays: pass " + one(first, second) + ", or " + one(second, first))
}
