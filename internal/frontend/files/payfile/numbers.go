package payfile

// This file says what the columns of numbers beside the amount are. Their headers decide that.

import (
	"fmt"
	"regexp"
	"slices"
)

var (
	unpaidHeader = regexp.MustCompile(`\b(open(staand)?|outstanding|unpaid|(over)?due|pending|owed|owing|remaining|remainder|left|still|noch|` +
		`rest(betrag|summe|ante?|e|o)?|(offen|ausstehend|fallig|unbezahlt)(er?)?|impayee?|pendi?ente|residuo|ouvert|a[bp]i?erto)\b`)
	depositHeader = regexp.MustCompile(`\b(deposit|advance|prepaid|(down |pre)payment|(an|voraus)(zahlung|gezahlt)|acompte|anticipo|acconto|aanbetaling|zaliczka)s?\b`)
	unitsHeader   = regexp.MustCompile(`\b(quantit\w+|qty|qte|units|items|pieces|pcs|count|hours|hrs|days|nights|weight|kg|km|miles|menge|anzahl|stuck(zahl)?|stk|` +
		`stunden|std|tage|heures|cantidad|unidades|horas|quantidade|aa?ntal|uren|ilosc)\b`)
)

// meaning is what the numbers of an ignored column say about the amount.
type meaning uint8

const (
	unpaidPart meaning = iota + 1
	deposit
	quantity
)

// numbersBefore returns the unassigned columns of numbers to the left of column i, from which
// column i may be calculated. It returns nil if there are fewer than two.
func (l *layout) numbersBefore(i int) []int {
	found := l.where(func(c column) bool { return c.isFree() && c.form.isNumber() && !c.isCounter() && !c.has(dateWord) })
	if n, _ := slices.BinarySearch(found, i); n >= 2 {
		return found[:n]
	}
	return nil
}

// classifyNumbers marks the columns from which the amount is calculated, and the columns that
// suggest that another amount is due: an unpaid part, a deposit or a quantity. Naming the amount in
// --columns does not turn this off, because an error about another column may have advised that.
func (t *table) classifyNumbers(l *layout) {
	amount, before := l.column(roleAmount), l.numbersBefore(l.index[roleAmount])
	afterSum := slices.ContainsFunc(before, func(i int) bool { return l.columns[i].looksPayable() })
	for i := range l.columns {
		c := &l.columns[i]
		saysOnly := func(p *regexp.Regexp) bool { // "Open balance", but not "Open tickets"
			return c.is(p) && !t.options.readHeading(p.ReplaceAllString(c.words, "")).has(unknownWord|otherWord|dateWord|idWord|accountWord)
		}
		isSum := func(c column) bool { return c.isFree() && c.form.isNumber() && c.looksPayable() }
		switch {
		case c.has(currencyWord) && c.has(unknownWord) && !c.chosen && !c.form.isNumber() && amount.unit.currencies != "":
			// "Invoice currency" belongs to "Invoice amount" if the amount has its own currency.
			c.explained = slices.ContainsFunc(l.columns[max(i-1, 0):min(i+2, len(l.columns))], isSum)
			if c.explained && c.role == roleCurrency {
				l.unassign(roleCurrency)
			}
		case !c.isFree() || c.form == formText:
		case (c.due || saysOnly(unpaidHeader) || l.hasInvoices() && vocabulary[c.words] == balanceWord) && !amount.isFinal():
			c.meaning = unpaidPart
		case saysOnly(depositHeader) && !amount.isFinal() && !afterSum:
			c.meaning = deposit
		case c.is(unitsHeader) && amount.isPrice() && !afterSum,
			c.is(quantityHeader) && amount.chosen && !amount.looksPayable() && c.words != "hours" && c.words != "stunden":
			c.meaning = quantity
		case slices.Contains(before, i):
			c.explained = amount.finality() > c.finality() || amount.looksPayable() && !c.isNet() && !c.isFinal()
		}
	}
}

// checkNumber refuses a number in the ignored column i that says that another amount may be due.
func (t *table) checkNumber(i int, cells []cell) error {
	l := t.layout
	c, money := &l.columns[i], l.index[roleAmount]
	if c.meaning == 0 || !isNumber(at(cells, i).text) && !(c.has(balanceWord) && c.form.isNumber()) {
		return nil
	}
	fix := "put what is due in the column of amounts. To pay that column as it is, pass --columns ignore=" + columnLetter(i)
	switch value, due := t.options.magnitude(at(cells, i)), t.options.magnitude(at(cells, money)); {
	case c.meaning == unpaidPart && value < due && at(cells, i).text != "1": // a 1 is taken for a yes/no flag
		return fmt.Errorf("this is less than %s, and could be what is left to pay: choose it with %s, or %s", l.label(money), l.flagFor(roleAmount, i), fix)
	case c.meaning == deposit && value > 0 && value <= due:
		return fmt.Errorf("this part of %s may have been paid already: %s", l.label(money), fix)
	case c.meaning == quantity && value != 0 && value != 1:
		return fmt.Errorf("this could be a quantity, and %s the price of one unit: %s", l.label(money), fix)
	}
	return nil
}
