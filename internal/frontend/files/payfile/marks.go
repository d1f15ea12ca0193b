package payfile

// This file finds the ignored columns that say whether a line counts: statuses and flags.

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftbank/internal/text/human"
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
	failureWord  = regexp.MustCompile(`^(failed|error|returned|reversed|reverted|refunded)$`)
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
)

// marks says whether a column's header names a status or a yes/no flag, and tracks the values that
// the column has had so far.
type marks struct {
	flag       verdict // what "yes" in this column means for its line
	onlyFlag   bool    // the header has no other meaning, so any value but "no" counts as "yes"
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
	proceeds    bool         // some line is known to be payable
	unclear     Problem      // the first line not known to be payable, with its value
	stopped     int          // the first line that was refused for its value; 0: none
	values      []valueCount // in the order of the file
}

// valueCount is the number of lines that have one value.
type valueCount struct {
	text  string
	lines int
}

// count notes a cell, unless the column already has more values than a message can list.
func (m *marks) count(c cell) {
	if len(m.values) > maxCategoryValues {
		return
	}
	text := cmp.Or(c.shown, c.text)
	i := slices.IndexFunc(m.values, func(v valueCount) bool { return v.text == text })
	if i < 0 {
		i = len(m.values)
		m.values = append(m.values, valueCount{text: text})
	}
	m.values[i].lines++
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
		return stop
	case m.flag == proceed && yesValues[value]:
		return proceed
	case t.kind == accountKind && !c.chosen && t.layout.index[roleState] < 0 && stateOf(value) != "" && stateOf(value) != stateOf(""):
		return stop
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
		m.stopped = cmp.Or(m.stopped, line)
		return fmt.Errorf("the line is marked %s", quote(text))
	case m.lastVerdict == proceed:
		m.proceeds = true
	case m.unclear.Line == 0 && (m.status && value != "" || m.flag == proceed && value == ""):
		m.unclear = Problem{line, text}
	}
	return nil
}

// finishMarks reports a status or an approval that differs between lines, unless all of them are
// known to be payable. It gives the advice for a column once, at its first refused line, because
// only now are all the values known that ignoring it would let through.
func (t *table) finishMarks() {
	problems := &t.summary.Problems
	for i, c := range t.layout.columns {
		m := c.marks
		if m.unclear.Line > 0 && (m.proceeds || m.differ && m.status && (!m.maybePlace || m.stopped > 0)) {
			text := fmt.Sprintf("%s: the lines differ in this column, and it is unclear whether a line with %s counts", t.layout.label(i), quote(m.unclear.Text))
			if m.stopped == 0 {
				text += ": " + t.markFix(i)
			}
			problems.Add(m.unclear.Line, text)
		}
		first := slices.IndexFunc(problems.First, func(p Problem) bool { return p.Line == m.stopped })
		if first >= 0 {
			problems.First[first].Text += ": " + t.markFix(i)
		}
	}
}

func (t *table) markFix(i int) string {
	if t.kind == accountKind {
		return fmt.Sprintf("if this column has the states, pass --columns state=%s. "+
			"Otherwise write open, frozen or closed in a column named state, then pass --columns ignore=%[1]s", columnLetter(i))
	}
	var all []string
	for _, v := range t.layout.columns[i].marks.values {
		all = append(all, fmt.Sprintf("%s in %s", quote(v.text), human.Plural(v.lines, "line")))
	}
	if len(all) > maxCategoryValues {
		all = []string{"many different values"}
	}
	return fmt.Sprintf("delete the lines that are not to be paid. The column has %s. Only if all of these are to be paid, pass --columns ignore=%s",
		strings.Join(all, ", "), columnLetter(i))
}
