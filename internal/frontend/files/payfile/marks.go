package payfile

// This file finds the values that keep a column from being ignored in silence. The lists need not be
// complete, because they only guard columns that are harmless or that the user has chosen to ignore.

import (
	"regexp"
	"slices"
	"strings"

	"raftbank/client"
)

const cancelledWords = `storniert|storno|cancell?ed|void|voided|annulee?|annullat[oa]|(anul|cancel)ad[oa]|geannuleerd`

// These patterns match folded text.
var (
	// cancelledValue says in any column that a line does not count.
	cancelledValue = regexp.MustCompile(`^(` + cancelledWords + `|do not pay|nicht (be)?zahlen|ne pas payer|reject(ed)?|declined?|den(y|ied)|` +
		`refused|not approved|abgelehnt|credit ?(note|memo)|(rechnungs)?gutschrift|avoir)$`)
	// stopWord says so in a status, or as the header of a yes/no column. goWord is its opposite.
	stopWord = regexp.MustCompile(`^(` + cancelledWords + `|paid|sent|settled|processed|executed|completed?|done|closed|duplicate|rejected|declined|` +
		`deleted|failed|error|reversed|reverted|returned|refunded|blocked|locked|disabled|suspended|inactive|hold|stopped|(aus)?(be|ge)zahlt|gesperrt)$`)
	goWord       = regexp.MustCompile(`^(approved|authori[sz]ed|released|confirmed|valid|active|enabled|redeemable|spendable|freigegeben)$`)
	statusHeader = regexp.MustCompile(`^((last|payment|payout|transfer|transaction|invoice|approval) |zahl\w*)?(status|statut|state|result|outcome)( code)?$`)

	yesValues = setOf("yes y x true 1 ja j wahr oui vrai si sim verdadero vero waar tak prawda ano ✓ ✔")
	noValue   = regexp.MustCompile(`^(no?|n/a|false|nein|falsch|non|faux|nao|falso|nee|onwaar|nie|falsz|ne|nej|[-–]|\W*0([.,]0+)?\W*)?$`)
	notWords  = setOf("not no nicht")

	// sideValues are the marks with which statements give the direction of an amount.
	sideValues = setOf("dr cr dbit crdt debit credit s h soll haben withdrawal")
)

// objection returns why a cell keeps the ignored column i from being harmless, or "".
func (t *table) objection(i int, value cell) string {
	l := t.layout
	c := &l.columns[i]
	switch {
	case c.exported && (c.name == "status" || c.name == "type") && value.text != "committed", !c.exported && t.stops(c, value):
		return "may mean that the line does not count"
	case c.exported:
	case l.header != nil && strings.ContainsAny(value.text, ":@") && formOf(value) == formName:
		return "is an account"
	case c.text != "": // the header says what it is
	case sideValues[value.word()]:
		return "may give the direction of the amount"
	case !l.column(t.kind.money).chosen && !l.numbersRows(i) && formOf(value).isNumber():
		return "could be money"
	}
	return ""
}

// stops reports whether a cell of an ignored column says that its line does not count.
func (t *table) stops(c *column, value cell) bool {
	word := value.word()
	switch {
	case t.kind == accountKind && c.isFree() && t.layout.index[roleState] < 0 && !t.layout.settled[roleState] && isBlocked(word):
		return true
	case t.kind == paymentKind && cancelledValue.MatchString(word):
		return true
	case c.harmless && c.isFree():
		return false
	case t.kind == paymentKind && c.is(statusHeader):
		words := wordOrSign.FindAllString(word, -1)
		if slices.ContainsFunc(words, func(w string) bool { return notWords[w] }) {
			return slices.ContainsFunc(words, goWord.MatchString)
		}
		return slices.ContainsFunc(words, stopWord.MatchString)
	}
	last := c.words[strings.LastIndex(c.words, " ")+1:] // "Already paid"
	return stopWord.MatchString(last) && yesValues[word] || goWord.MatchString(c.words) && noValue.MatchString(word)
}

// isBlocked reports whether a word is a state of an account other than open.
func isBlocked(word string) bool {
	state := stateOf(word)
	return state != "" && state != client.AccountOpen
}
