package payfile

// This file finds columns that put the amount, its direction or a whole line in doubt.

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// These patterns match the words of a header, folded and separated by single spaces.
var (
	grossHeader    = regexp.MustCompile(`brutto|\b(gross|brut|bruto|lordo|ttc|in[ck]l\w*|with vat|con iva)\b`)
	totalHeader    = regexp.MustCompile(`\b(tota+l|gesamt|endbetrag|rechnungsbetrag)`)
	netHeader      = regexp.MustCompile(`netto|\b(nett?|neto|subtotal)\b`)
	beforeVAT      = regexp.MustCompile(`\b(ht|ex[ck]l\w*|ex vat|ohne|zzgl|sin iva|imponib\w+)\b`)
	vatHeader      = regexp.MustCompile(`\b(vat|u ?st|mw ?st|tva|iva|btw|dph|moms|mva|alv|gst|hst|sales tax)(betrag)?\b|(umsatz|mehrwert|vor)steuer`)
	taxHeader      = regexp.MustCompile(`\b(tax|steuer)`)
	invoiceHeader  = regexp.MustCompile(`\b(invoice|rechnung|factu+r|faktur|fattur|fatur)`)
	documentHeader = regexp.MustCompile(`\b(order|bestellung|auftrag|beleg|voucher|document|contract|vertrag|customer|kunde|personal|matricule|period|week|woche)\b`)
	signHeader     = regexp.MustCompile(`^(s h|h s|d c|c d|dc|sh|dr cr|cr dr|drcr|af bij|bij af|wn ma|sign|signe|signo|segno|sens|znak)( (ind\w*|kz|kennzeichen|flag|code))?$|` +
		`vorzeichen|soll ?haben|cdt ?dbt|^(debit|debet) (or )?credit( (ind\w*|flag|code))?$|^credit (or )?debit( (ind\w*|flag|code))?$|dare avere|debe haber`)
	quantityHeader = regexp.MustCompile(`^(quantity|qty|menge|anzahl|hours|stunden)$`)
	priceHeader    = regexp.MustCompile(`\b(price|prix|precio|prezzo|per|pro|je|hourly)\b|(preis|prijs)\b|^unit \pL`)
	typeHeader     = regexp.MustCompile(`^(account |konto)?(type?|art)$`)
	sideHeader     = regexp.MustCompile(`\b(debits?|debet|dr|soll|dare|debe|[ck]redits?|cr|haben|avere|haber)\b`)
	debtHeader     = regexp.MustCompile(`\b(soll|debit|debet|dr\b|debt|schuld|deudor|owed|owing|(wn|winien|dare|debe)\b)`)
	owedHeader     = regexp.MustCompile(`\b((over)?due|owes?|outstanding|unpaid|arrears|receivables?|payable|loan|borrowed|(over)?drawn|open (balance|amount)|` +
		`(offen|fallig|ausstehend)(er?)?|impayee?|encours|dette|deuda|adeudado|pendiente|devedor|dovuto|openstaand|zadluzenie)\b|\bdu$|forderung|ruckstand|schuld`)
	dueHeader = regexp.MustCompile(`\b(to pay|net pay|(^|net |amount |total )payable|a payer|d?a pagare?|a percibir|te betalen|zu zahlen|auszuzahlen|do (wy|za)platy)( \S{1,3})?$`)
)

func (h heading) is(pattern *regexp.Regexp) bool { return pattern.MatchString(h.words) }

func (h heading) isNet() bool   { return h.is(netHeader) || h.is(beforeVAT) }
func (h heading) isGross() bool { return !h.isNet() && (h.is(grossHeader) || h.is(totalHeader)) }

func (h heading) isPrice() bool { return h.is(priceHeader) && !h.is(totalHeader) }

// finality ranks a header from 0 to 3 by how likely it names the final amount that the payee gets.
// For example, "to pay" ranks above "net".
func (h heading) finality() int {
	known := !h.has(unknownWord | otherWord)
	switch {
	case h.due, known && h.has(wageWord) && !h.has(amountHint): // to pay, payout
		return 3
	case known && h.is(netHeader):
		return 2
	case known && h.has(wageWord):
		return 1
	}
	return 0
}

func (h heading) isFinal() bool { return h.finality() > 0 }

// namesOtherThing reports whether a header says that its numbers are not the money of the table.
func (h heading) namesOtherThing() bool {
	return h.text == "#" || h.has(otherWord|dateWord|idWord|numberWord|accountWord|noteWord|referenceWord) && !h.has(amountWord)
}

// looksPayable reports whether a header names a sum of money other than a tax.
func (h heading) looksPayable() bool {
	if h.has(dateWord) || h.is(vatHeader) || h.is(taxHeader) {
		return h.isNet() || h.is(grossHeader)
	}
	return h.has(amountWord|amountHint) || h.is(grossHeader) || h.is(netHeader)
}

// describesPayout reports whether a word such as "payout" only says what a column is about, as in
// "Payout purpose" and "Salary account".
func (c column) describesPayout() bool {
	words := strings.Fields(c.bare)
	namesAmount := func(w string) bool { return vocabulary[w] == amountWord || vocabulary[w] == amountHint }
	if !c.has(wageWord) || c.senses&^(amountWord|amountHint|wageWord|fillerWord) == 0 || slices.ContainsFunc(words, namesAmount) {
		return false
	}
	if c.form.isNumber() || c.form == formUnknown {
		return c.form != formDecimal && c.has(referenceWord|noteWord|idWord|nameWord)
	}
	return !c.has(unknownWord) || !hasDigit(c.first) // else it may be a mistyped amount
}

// looksPayable reports whether the header names a sum of money and the cells do not contradict it.
func (c column) looksPayable() bool { return !c.detail && c.heading.looksPayable() }

// offer returns advice for an error message: for each of the columns, the --columns flag that gives
// it the role r. Columns of net amounts come last.
func (l *layout) offer(r role, columns []int) string {
	var first, last []string
	for _, i := range columns {
		text := fmt.Sprintf("%s for %s", l.flagFor(r, i), quote(cmp.Or(l.columns[i].text, l.columns[i].first)))
		if l.columns[i].isNet() {
			last = append(last, text)
		} else {
			first = append(first, text)
		}
	}
	return strings.Join(append(first, last...), ", or ")
}

// where returns the columns that the user has not chosen and that pass a test.
func (l *layout) where(test func(column) bool) (found []int) {
	for i, c := range l.columns {
		if !c.chosen && test(c) {
			found = append(found, i)
		}
	}
	return found
}

func (l *layout) hasInvoices() bool {
	return slices.ContainsFunc(l.columns, func(c column) bool { return c.is(invoiceHeader) })
}

// checkVAT refuses a list of invoices that has amounts before tax. On a payroll the net amount is
// paid, but of an invoice usually the gross amount.
func (l *layout) checkVAT() error {
	invoices := l.hasInvoices()
	hasVAT := slices.ContainsFunc(l.columns, func(c column) bool {
		return (c.is(vatHeader) || invoices && c.is(taxHeader)) && !c.has(idWord|numberWord) && !strings.Contains(c.words, " id")
	})
	payable := l.where(column.looksPayable)
	net := l.where(func(h column) bool { return h.looksPayable() && h.isNet() })
	gross := l.where(func(h column) bool { return h.looksPayable() && h.isGross() })
	switch {
	case len(gross) > 0 && len(payable) > len(gross) && (hasVAT || len(net) > 0 && (invoices || l.columns[net[0]].is(beforeVAT))):
		others := slices.DeleteFunc(payable, func(i int) bool { return slices.Contains(gross, i) })
		return fmt.Errorf("the file has amounts with and without VAT: say which to pay, with %s", l.offer(roleAmount, append(gross, others...)))
	case hasVAT && len(net) > 0 && len(payable) == len(net) && len(l.columns) > 3:
		return fmt.Errorf("%s does not include VAT: add a column with the gross amount and choose it with --columns, or pay without VAT with %s",
			l.label(net[0]), l.flagFor(roleAmount, net[0]))
	}
	return nil
}

// checkDebts refuses a column of balances whose header says that they are owed.
func (l *layout) checkDebts() error {
	if debts := l.where(func(h column) bool { return h.has(balanceWord|amountWord) && h.is(debtHeader) && !h.has(limitWord) }); debts != nil {
		return fmt.Errorf("%s holds debit balances, which may be debts: put all balances in one column named balance, and write debts with a minus", l.label(debts[0]))
	}
	sides := l.where(func(c column) bool { return c.bare != "" && sideHeader.FindString(c.bare) == c.bare })
	hasBalance := l.index[roleBalance] >= 0 || l.where(func(c column) bool { return c.has(balanceWord) }) != nil
	if len(sides) >= 2 && !hasBalance {
		return fmt.Errorf("%s and %s hold the two sides of the balances: put credit minus debit in one column named balance, so that debts have a minus",
			l.label(sides[0]), l.label(sides[1]))
	}
	return nil
}

// mayBeOwed reports whether the positive numbers under a header may be debts.
func (h heading) mayBeOwed() bool { return h.due || h.is(debtHeader) || h.is(owedHeader) }

// owed is the error for balances in column i that may be debts.
func (l *layout) owed(i int) error {
	return fmt.Errorf("%s may hold debts, but a positive balance is money that the account can spend: "+
		"put all balances in one column named balance, and write debts with a minus. If this column already has those signs, pass %s",
		l.label(i), l.flagFor(roleBalance, i))
}

var signValues = setOf("s h d c dr cr db dbit crdt debit credit debet soll haben af bij dare avere debe haber wn ma + - belastung gutschrift")

// checkIgnored looks at the cells of an entry that are in ignored columns. A fault of a whole column
// is reported once.
func (t *table) checkIgnored(line int, cells []cell) error {
	l := t.layout
	for i := range l.columns {
		col, c := &l.columns[i], at(cells, i)
		col.used = col.used || c.text != ""
		if !col.isFree() {
			continue
		}
		col.marks.count(c)
		err := cmp.Or(t.checkMark(line, i, cells), t.checkExpiry(i, cells), t.checkParty(i, cells))
		if err == nil && !col.blamed {
			err = cmp.Or(t.checkNumber(i, cells), t.checkMoney(i, c), t.checkSign(i, c))
			col.blamed = err != nil
		}
		if err != nil {
			return l.blame(i, err)
		}
	}
	return nil
}

// checkSign refuses a mark for debit or credit. Without a header that says so, a dash means "none",
// and a column of only C or only D is a category.
func (t *table) checkSign(i int, c cell) error {
	col := &t.layout.columns[i]
	if !col.signs || c.text == "" {
		return nil
	}
	harmless := !signValues[c.word()] || c.text == "-" || strings.EqualFold(c.text, col.first) && (c.word() == "c" || c.word() == "d")
	if harmless && !col.namesSigns() {
		return nil
	}
	return fmt.Errorf("%s seems to mark a debit or credit, and such marks are not applied: %s, then pass --columns ignore=%s", quote(c.text), t.kind.signFix, columnLetter(i))
}

func (h heading) namesSigns() bool { return h.is(signHeader) || h.text == "+/-" }

// checkPostings refuses a journal with one account in each row, whose amounts are in a debit and a
// credit column, or have signs.
func (l *layout) checkPostings() error {
	count := func(test func(column) bool) int { return len(l.where(test)) }
	isSide := func(c column) bool { return c.is(sideHeader) && c.form.isNumber() && c.sparse }
	named := count(func(c column) bool { return c.has(accountWord) && !c.has(payerSide|payeeSide) })
	parties := count(func(c column) bool {
		return (c.form == formName || c.form == formInteger) && c.has(accountWord|payerSide|payeeSide) && !c.has(nameWord) && !isSide(c)
	})
	signed := count(func(c column) bool { return c.namesSigns() || c.looksPayable() && c.signed }) > 0
	dated := count(func(c column) bool { return c.has(dateWord) }) > 0
	if named > 0 && parties < 2 && (count(isSide) >= 2 || signed && dated) {
		return errors.New("this looks like a journal with one posting per row, but each line needs both a payer and a payee: " +
			`convert it as "Journals with one posting per row" in docs/guide/import.md describes`)
	}
	return nil
}

// checkParty refuses an ignored column of payers or payees that names another account than the line.
func (t *table) checkParty(i int, cells []cell) error {
	l, r := t.layout, roleTo
	switch c := &l.columns[i]; {
	case t.kind != paymentKind || c.has(otherWord):
		return nil
	case c.has(payerWord) || c.has(payerHint) && c.has(accountWord):
		r = roleFrom
	case !c.has(payeeWord) && !(c.has(payeeHint) && c.has(accountWord)):
		return nil
	}
	used := at(cells, l.index[r]).text
	if r == roleFrom {
		used = cmp.Or(used, t.options.From)
	}
	other, err := parseAccount(at(cells, i))
	// Without a colon, a word is taken for an account only in a file whose accounts look the same.
	isName := strings.Contains(other, ":") || !strings.Contains(used, ":") && !allDigits(used) && !allDigits(other) && !l.columns[i].has(nameWord)
	// To choose between two headers that name the party settles it. To name an unknown one does not.
	named, _ := paymentRole(l.column(r).heading, "")
	if err != nil || !isName || strings.EqualFold(other, used) || l.column(r).chosen && named == r {
		return nil
	}
	return fmt.Errorf("%s could be the %s instead of %s: put the right account in one column, or pass --columns ignore=%s", other, r, used, columnLetter(i))
}
