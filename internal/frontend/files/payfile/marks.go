package payfile

// This file finds the ignored columns that say whether a line counts: statuses and flags.

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const cancelledWords = `storniert|storno|cancell?ed|void|voided|annulee?|annullat[oa]|(anul|cancel)ad[oa]|geannuleerd|anulowan[oyae]|stornovano|makulerad`

// These patterns match folded text.
var (
	// cancelledValue matches the values for which a line is refused, in whichever ignored column
	// they are.
	cancelledValue = regexp.MustCompile(`^(` + cancelledWords + `|do not pay|nicht (be)?zahlen|ne pas payer|` +
		`reject(ed)?|declined?|den(y|ied)|refused|not approved|ablehnen|abgelehnt|rejete[er]?|refusee|(rechaz|rejeit)ad[oa]|rifiutat[oa]|afgewezen|odrzucon[oyae]|` +
		`credit ?(note|nota|memo|factuur)|(rechnungs)?gutschrift|(facture d.)?avoir|nota (de |di )?credito)$`)
	// stopWord says that a line is settled or must not be paid, in a status or as the header of a flag.
	stopWord = regexp.MustCompile(`^(` + cancelledWords + `|paid|sent|settled|processed|executed|completed?|done|closed|duplicate|rejected|declined|deleted|` +
		`reversed|returned|refunded|blocked|hold|stopped|(aus)?(be|ge)zahlt|uberwiesen|ausgefuhrt|erledigt|abgelehnt|geloscht|\w*sperr(e|t|kennzeichen)|zuruckgestellt|` +
		`(pay|regl|rejet|bloqu)ee?|pago|(pagad|abonad|devuelt|rechazad|pagat|eseguit|revocat|rifiutat)[oa]|betaald|voldaan|afgewezen|(za|o|wy)placon[oyae])$`)
	// failureWord says that an attempt to pay the line has failed, in its status or result.
	failureWord  = regexp.MustCompile(`^(failed|error|returned|reversed|refunded)$`)
	resultHeader = regexp.MustCompile(`^((last|payment|payout|transfer|transaction|txn|processing) )?(result|outcome)s?( code)?$`)
	// goWord says that a line may be paid, in a status or as the header of a flag.
	goWord = regexp.MustCompile(`^(approved|approval|authori[sz]ed|released|confirmed|verified|valid|active|ok|pay|freigegeben|freigabe|genehmigt|gepruft|aktiv|zahlen|` +
		`(approuv|valid)ee?|actif|(aprobad|aprovad|approvat|activ)[oa]|goedgekeurd|akkoord|actief|zatwierdzon[oyae])$`)
	// openWords are the other words of a status that is known to be payable.
	openWords = setOf("open new pending due overdue unpaid outstanding ready scheduled payable payment offen neu fallig uberfallig unbezahlt ausstehend bereit zahlung " +
		"ouvert ouverte nouveau attente payer regler impaye impayee pendiente nuevo nueva abierta abierto vencida pagar pendente aperto aperta nuovo pagare " +
		"openstaand nieuw betalen nowy nowa nowe oczekuje zaplaty wyplaty to for zu zur a en da te do")
	notWords = setOf("not no non nicht pas sin nao niet nie")
	// enabledWords and disabledWords are flags about a line or its account: "Enabled" or "Card disabled",
	// but not "2FA enabled".
	enabledWords  = setOf("enabled activated usable redeemable spendable aktiviert freigeschaltet habilitado habilitada abilitato ingeschakeld")
	disabledWords = setOf("disabled deactivated inactive suspended locked deaktiviert inaktiv desactive inactif deshabilitado inactivo disabilitato")
	accountNouns  = setOf("account card gift giftcard wallet voucher")
	// weakFlags need not speak against a payment: a payroll is locked once it is final, and a bonus
	// may not be redeemable for cash.
	weakFlags = setOf("locked redeemable spendable")
	// flagFillers are dropped from the header of a flag: "already paid", "bezahlt am", "paid (y/n)".
	flagFillers = setOf("is ist already bereits deja ya gia on am le el il op em date flag y j n yes no ja nein oui non")
	yesValues   = setOf("yes y x true 1 ja j wahr oui vrai si sim verdadero vero waar tak prawda ano ✓ ✔")
	noValue     = regexp.MustCompile(`^(no?|n/a|false|nein|falsch|non|faux|nao|falso|nee|onwaar|nie|falsz|ne|nej|[-–]|\W*0([.,]0+)?\W*)?$`)
	// neverValues say under a header such as "Deactivated on" that this has not happened.
	neverValues = setOf(`null \n none never`)
	// statusHeader matches statuses that are not known from the vocabulary, but are about the payment.
	statusHeader = regexp.MustCompile(`^((be)?zahl|betaal|approval|freigabe)|platnosci`)
	// regionHeader matches the words for a status that also mean a part of a country.
	regionHeader = regexp.MustCompile(`^(state|estado|stato|etat)$`)
)

// verdict is what a cell of a status or flag says about its line.
type verdict uint8

const (
	unclear verdict = iota
	proceed
	stop
	warn // the line counts, with a warning
)

// marks says whether a column's header names a status or a yes/no flag, and tracks the values that
// the column has had so far.
type marks struct {
	flag       verdict // what "yes" in this column means for its line
	onlyFlag   bool    // the header has no other meaning, so any value but "no" counts as "yes"
	weak       bool    // the header is one of weakFlags, in a payment file
	disabling  bool    // the header ends in one of disabledWords
	status     bool    // it is the status of the payment, as opposed to a marital status
	maybePlace bool    // the header could also be part of an address
	closing    bool    // a date in it ends the account
	expiry     bool    // a date in it ends the validity of the account's balance
	result     bool    // it is the result of an attempt to pay
	rejection  bool    // any value in it says that the line was rejected

	last        string // the previous value, with its verdict
	lastVerdict verdict
	seen        bool
	differ      bool
	proceeds    bool    // some line is known to be payable
	unclear     Problem // the first line not known to be payable, with its value
}

func (t *table) marksOf(h heading) (m marks) {
	m.closing = t.namesClosing(h)
	m.rejection = h.is(rejectionHeader)
	m.expiry = h.is(expiryHeader)
	m.result = t.kind == paymentKind && h.is(resultHeader)
	if h.has(stateWord) && t.kind == paymentKind {
		m.status = !h.has(dateWord) && (!h.has(unknownWord|otherWord|payeeParty|accountWord) || h.is(invoiceHeader) || h.is(statusHeader))
		m.maybePlace = h.is(regionHeader) || h.has(payeeWord|payerWord)
		return m
	}
	words := slices.DeleteFunc(strings.Fields(h.words), func(w string) bool { return flagFillers[w] })
	if len(words) == 0 {
		return m
	}
	last := words[len(words)-1]
	switch {
	case t.kind == accountKind && states[last] != "":
		m.flag = map[bool]verdict{true: proceed, false: stop}[states[last] == stateOf("")]
	case enabledWords[last] && (len(words) == 1 || accountNouns[words[0]]):
		m.flag = proceed
	case disabledWords[last] && (len(words) == 1 || accountNouns[words[0]]):
		m.flag = stop
		m.disabling = true
	case t.kind == accountKind && !strings.Contains(last, "sperr"):
	case stopWord.MatchString(last), h.words == "payment block", h.words == "do not pay":
		m.flag = stop
	case goWord.MatchString(last) && len(words) == 1:
		m.flag = proceed
	}
	m.weak = t.kind == paymentKind && len(words) == 1 && weakFlags[last]
	m.onlyFlag = len(words) == 1 && last != "payee" && last != "pago" // also "payée" and "payment"
	return m
}

// statusOf reads a status such as "paid 15.01.", "not paid", "not approved" or "à régler".
func statusOf(value string) verdict {
	words := wordOrSign.FindAllString(value, -1)
	negated := isNegated(value, words)
	switch {
	case slices.ContainsFunc(words, stopWord.MatchString):
		return map[bool]verdict{true: proceed, false: stop}[negated]
	case negated && slices.ContainsFunc(words, goWord.MatchString):
		return stop
	case len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { return !openWords[w] && !goWord.MatchString(w) }):
		return proceed
	}
	return unclear
}

func isNegated(value string, words []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return notWords[w] }) || strings.HasPrefix(value, "to be ")
}

// saysFailed reports whether a status or result is a failure: "failed" and "error: no account" are,
// but "no error" is not.
func saysFailed(value string) bool {
	words := wordOrSign.FindAllString(value, -1)
	i := slices.IndexFunc(words, failureWord.MatchString)
	return i >= 0 && !isNegated(value, words[:i])
}

// judge returns what a folded value of a column says about its line.
func (t *table) judge(c *column, value string) verdict {
	switch m := &c.marks; {
	case t.kind == paymentKind && cancelledValue.MatchString(value), (m.status || m.result) && saysFailed(value):
		return stop
	case t.kind == paymentKind && c.has(stateWord):
		return statusOf(value)
	case m.disabling && (neverValues[value] || dateLike.MatchString(value) && neverDate.MatchString(value)):
		return proceed
	case m.flag == stop && !noValue.MatchString(value) && statusOf(value) != proceed && (m.onlyFlag || yesValues[value]),
		m.flag == proceed && value != "" && (noValue.MatchString(value) || statusOf(value) == stop):
		if m.weak && statusOf(value) != stop {
			return warn
		}
		return stop
	case m.flag == proceed && yesValues[value]:
		return proceed
	case t.kind == accountKind && t.layout.index[roleState] < 0 && stateOf(value) != "" && stateOf(value) != stateOf(""):
		c.doubt = "could be the state of the accounts, and is not applied without --columns state=COLUMN"
	}
	return unclear
}

// checkMark refuses a line whose cell in the ignored column i says that it does not count.
func (t *table) checkMark(line, i int, cells []cell) error {
	c := at(cells, i)
	col, value := &t.layout.columns[i], c.word()
	m := &col.marks
	if !m.seen || value != m.last {
		m.differ, m.seen, m.last, m.lastVerdict = m.seen, true, value, t.judge(col, value)
	}
	switch text := cmp.Or(c.shown, c.text); {
	case m.lastVerdict == stop, t.saysEnded(i, cells):
		return fmt.Errorf("the line is marked %s: %s", quote(text), t.markFix(i))
	case m.lastVerdict == warn:
		t.warnOfMark(i, Problem{line, text})
	case m.lastVerdict == proceed:
		m.proceeds = true
	case m.unclear.Line == 0 && (m.status && value != "" || m.flag == proceed && value == ""):
		m.unclear = Problem{line, text}
	}
	return nil
}

// warnOfMark sets Summary.MarkWarning for the first line that a weak flag in column i puts in doubt.
func (t *table) warnOfMark(i int, value Problem) {
	if t.summary.MarkWarning == "" {
		t.summary.MarkWarning = fmt.Sprintf("%s has %s in line %d, but such lines are paid like the others. Delete them, or confirm them with --columns ignore=%s",
			t.layout.label(i), quote(value.Text), value.Line, columnLetter(i))
	}
}

// checkMixedMarks reports a status or an approval that differs between lines, unless all of them are
// known to be payable.
func (t *table) checkMixedMarks() {
	for i, c := range t.layout.columns {
		m := c.marks
		mixed := m.unclear.Line > 0 && (m.proceeds || m.differ && m.status && !m.maybePlace)
		switch {
		case mixed && m.weak:
			t.warnOfMark(i, m.unclear)
		case mixed:
			t.summary.Problems.Add(m.unclear.Line, fmt.Sprintf("%s: the lines differ in this column, and it is unclear whether a line with %s counts: %s",
				t.layout.label(i), quote(m.unclear.Text), t.markFix(i)))
		}
	}
}

func (t *table) markFix(i int) string {
	if t.kind == accountKind {
		return fmt.Sprintf("write open, frozen or closed in a column named state, then pass --columns ignore=%s. If this is that column, pass --columns state=%[1]s", columnLetter(i))
	}
	return "delete it if it is not to be paid. To pay every line, or to import them as history, pass --columns ignore=" + columnLetter(i)
}
