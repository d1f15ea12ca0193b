package payfile

// This file finds an ignored column that says that some lines go in the opposite direction.

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// The words for incoming and outgoing money. Each must match a whole cell, after wordSeparators
	// are removed. "Fee" and "refund" can go either way, so they are in neither set.
	inwardValues = setOf(`deposit deposits topup load reload credit cr add increase earning earnings income receipt receive
		in cashin payin moneyin transferin inbound incoming inflow inward
		einzahlung eingang einnahme depot versement encaissement deposito ingreso entrada entrata versamento storting wplata`)
	outwardValues = setOf(`withdraw withdrawal withdrawals unload debit dr subtract decrease deduct deduction deductions expense send
		out cashout payout moneyout transferout outbound outgoing outflow outward
		auszahlung abhebung ausgang ausgabe retrait decaissement retiro retirada salida saida saque uscita prelievo opname wyplata`)
	wordSeparators = strings.NewReplacer(" ", "", "-", "", "_", "")
	// cardHeader matches the headers under which "debit" and "credit" are kinds of cards.
	cardHeader = regexp.MustCompile(`\b(card|method|tender)\b`)
)

// directions tracks the words such as "deposit" and "withdrawal" that occur in one column.
type directions struct {
	inward, outward Problem // the first line with each direction, with its value

	// These fields cover only the lines that have a word for a direction.
	payer, payee               string // the accounts of the first such line
	payersDiffer, payeesDiffer bool
}

func (d *directions) add(p *Payment, c cell) {
	var first *Problem
	switch value := wordSeparators.Replace(c.word()); {
	case inwardValues[value]:
		first = &d.inward
	case outwardValues[value]:
		first = &d.outward
	default:
		return
	}
	if first.Line == 0 {
		*first = Problem{p.Line, c.text}
	}
	if d.payer == "" {
		d.payer, d.payee = p.From, p.To
	}
	d.payersDiffer = d.payersDiffer || p.From != d.payer
	d.payeesDiffer = d.payeesDiffer || p.To != d.payee
}

// noteDirections reads the ignored cells of a payment.
func (l *layout) noteDirections(p *Payment, cells []cell) {
	for i := range l.columns {
		if c := at(cells, i); l.columns[i].isFree() && c.text != "" && !hasDigit(c.text) {
			l.columns[i].directions.add(p, c)
		}
	}
}

// checkMixedDirections reports a column with opposite directions, if one account pays or receives
// in all those lines. Otherwise the payers and payees may already reflect the directions, as in the
// export of a ledger.
func (l *layout) checkMixedDirections(problems *Problems) {
	for i, c := range l.columns {
		d := c.directions
		if d.inward.Line == 0 || d.outward.Line == 0 || d.payersDiffer && d.payeesDiffer || c.is(cardHeader) {
			continue
		}
		effect := d.payer + " would pay"
		if d.payersDiffer {
			effect = d.payee + " would receive"
		}
		problems.Add(d.outward.Line, fmt.Sprintf("%s: this line says %s and line %d says %s, but %s both: "+
			"give each line its real payer and payee, or pay them as they are with --columns ignore=%s",
			l.label(i), quote(d.outward.Text), d.inward.Line, quote(d.inward.Text), effect, columnLetter(i)))
	}
}
