package payfile

// This file finds columns that put the amount, its direction or a whole line in doubt.

import (
	"cmp"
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
	debtHeader     = regexp.MustCompile(`\b(soll|debit|debet|dr\b|debt|schuld|deudor|owed|owing|(wn|winien|dare|debe)\b)`)
	dueHeader      = regexp.MustCompile(`\b(to pay|net pay|(^|net |amount |total )payable|a payer|d?a pagare?|a percibir|te betalen|zu zahlen|auszuzahlen|do (wy|za)platy)( \S{1,3})?$`)
)

func (h heading) is(pattern *regexp.Regexp) bool { return pattern.MatchString(h.words) }

func (h heading) isNet() bool   { return h.is(netHeader) || h.is(beforeVAT) }
func (h heading) isGross() bool { return !h.isNet() && (h.is(grossHeader) || h.is(totalHeader)) }

func (h heading) isPrice() bool { return h.is(priceHeader) && !h.is(totalHeader) }

// isFinal reports whether a header names what a payee gets in the end, such as a salary or a payout.
func (h heading) isFinal() bool {
	return h.due || (h.has(wageWord) || h.is(netHeader)) && !h.has(unknownWord|otherWord)
}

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

// offer returns the --columns flags that choose each of some columns, those with net amounts last.
func (l *layout) offer(r role, columns []int) string {
	var first, last []string
	for _, i := range columns {
		text := fmt.Sprintf("--columns %s=%s for %s", roleKeys[r], columnLetter(i), quote(cmp.Or(l.columns[i].text, l.columns[i].first)))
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

// checkVAT refuses a list of invoices that has amounts before tax. On a payroll the net amount is
// paid, but of an invoice usually the gross amount.
func (l *layout) checkVAT() error {
	invoices := slices.ContainsFunc(l.columns, func(c column) bool { return c.is(invoiceHeader) })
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
		return fmt.Errorf("%s does not include VAT: add a column with the gross amount and choose it with --columns, or pay without VAT with --columns amount=%s",
			l.label(net[0]), columnLetter(net[0]))
	}
	return nil
}

// checkGuessedMoney refuses to take a column for the amount or balance by its position alone if a
// header speaks against that.
func (l *layout) checkGuessedMoney(k *kind) error {
	i := l.index[k.money]
	c := l.columns[i]
	payable := l.where(column.looksPayable)
	if slices.ContainsFunc(payable, func(j int) bool { return j != i }) {
		return fmt.Errorf("no header clearly names the %s: choose it with %s", k.money, l.offer(k.money, payable))
	}
	if len(l.columns) == 3 && c.is(quantityHeader) {
		return nil // a ledger of points or hours; no other column could be the amount
	}
	known := c.has(dateWord|idWord|numberWord|accountWord|nameWord|referenceWord|noteWord|stateWord) || k == paymentKind && c.has(otherWord) ||
		c.is(invoiceHeader) || c.is(documentHeader)
	if known && !c.looksPayable() && !c.has(amountWord) {
		return fmt.Errorf("no header names the %s, and %s seems to be something else: give the column of money the header %q, or choose it with --columns %[3]s=COLUMN",
			k.money, l.label(i), roleKeys[k.money])
	}
	return nil
}

// checkDebts refuses a column of balances whose header says that they are owed.
func (l *layout) checkDebts() error {
	if debts := l.where(func(h column) bool { return h.has(balanceWord|amountWord) && h.is(debtHeader) && !h.has(limitWord) }); debts != nil {
		return fmt.Errorf("%s holds debit balances, which may be debts: put all balances in one column named balance, and write debts with a minus", l.label(debts[0]))
	}
	return nil
}

var signValues = setOf("s h d c dr cr db dbit crdt debit credit debet soll haben af bij dare avere debe haber wn ma + - belastung gutschrift")

// signs is what the values of an ignored column say about its being a column of debits and credits.
type signs struct {
	line    int    // of the first value that is a sign
	example string // that value
	sure    bool   // the values are more than a dash for "none" or one category such as C
	other   bool   // some value is not a sign
}

// checkIgnored looks at the cells of an entry that are in ignored columns.
func (t *table) checkIgnored(line int, cells []cell) error {
	l := t.layout
	for i := range l.columns {
		col, c := &l.columns[i], at(cells, i)
		if col.role != roleNone || col.chosen {
			continue
		}
		value := strings.TrimRight(fold(c.text), ".!")
		if err := cmp.Or(t.checkMark(line, i, c, value), t.checkParty(i, cells), t.compare(line, i, cells)); err != nil {
			return l.blame(i, err)
		}
		if c.text == "" {
			continue
		}
		s := &col.signs
		if s.line == 0 {
			s.line, s.example = line, c.text
		}
		s.other = s.other || !signValues[value]
		s.sure = s.sure || value != "-" && (value != "c" && value != "d" || s.example != "-" && !strings.EqualFold(value, s.example))
	}
	return nil
}

// checkSigns reports the ignored columns that say debit or credit, by their header or by all their values.
func (t *table) checkSigns() {
	fix := "make sure that in every line the payer is the one who pays"
	if t.kind == accountKind {
		fix = "write debts with a minus"
	}
	for i, c := range t.layout.columns {
		if s := c.signs; s.line > 0 && (c.is(signHeader) || c.text == "+/-" || s.sure && !s.other) {
			t.summary.Problems.Add(s.line, fmt.Sprintf("%s: %s seems to mark a debit or credit, and such marks are not applied: %s, then pass --columns ignore=%s",
				t.layout.label(i), quote(s.example), fix, columnLetter(i)))
		}
	}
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
	if err != nil || !isName || strings.EqualFold(other, used) || l.index[r] >= 0 && l.columns[l.index[r]].chosen {
		return nil
	}
	return fmt.Errorf("%s could be the %s instead of %s: put the right account in one column, or pass --columns ignore=%s", other, r, used, columnLetter(i))
}
