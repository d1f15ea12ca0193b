package payfile

// This file reads what the text around a table says about it: units, totals and numbers of rows.

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// remarks is what titles, footers, comments and totals have said so far.
type remarks struct {
	title        unit     // the currencies of titles and of the sheet's name
	scale        *Problem // set if a title, the sheet's name, a footer or a total mentions cents or thousands
	comment      unit     // the currencies of the last comment that has any; they apply below it
	commentUsed  bool
	commentScale *Problem
	spans        spans
	retryNotice  bool // a comment is RetryNotice
	origin       Origin
}

// span gives a currency to lines that were read before the footer or total that names it.
type span struct {
	first, last int
	unit        unit
}

type spans []span

// maxSpans bounds the changes of currency between subtotals.
const maxSpans = 1000

func (s *spans) add(first, last int, u unit) {
	switch n := len(*s); {
	case u.currencies == "":
	case n > 0 && (*s)[n-1].unit == u && (*s)[n-1].last >= first:
		(*s)[n-1] = span{min(first, (*s)[n-1].first), last, u}
	case n < maxSpans:
		*s = append(*s, span{first, last, u})
	}
}

// apply gives an amount without a currency the currencies of the spans that contain its line.
func (s spans) apply(line int, a Amount) Amount {
	if a.Currencies == "" {
		for _, x := range s {
			if x.first <= line && line <= x.last {
				a = a.with(x.unit)
			}
		}
	}
	return a
}

// mentions returns the currencies that a text mentions, and a problem if it mentions cents or thousands.
func (t *table) mentions(line int, what, text string) (all unit, scale *Problem) {
	problem := func(word string) *Problem {
		return &Problem{line, fmt.Sprintf("the %s mentions %s, but the header of the amounts does not: "+
			"put the unit in that header, as in %s_cents, or write full amounts and remove it from the %[1]s", what, quote(word), roleKeys[t.kind.money])}
	}
	words := wordOrSign.FindAllString(text, -1)
	for i, word := range words {
		u, _ := t.options.unitOf(word, false)
		subunit := subunitWords[fold(word)] && strings.Contains(fold(text), "in "+fold(word))
		switch {
		case subunit && nameWords[fold(word)] && (i == 0 || fold(words[i-1]) != "in"): // "Berlin Penny"
		case t.options.isInName(words, i) && !aboutAmounts.MatchString(fold(text)):
		case u.isScaled() || subunit || len(word) > 3 && multipliers[fold(word)]:
			scale = problem(word)
		case !strings.Contains(text, ":"+word):
			all = all.and(u)
		}
	}
	return all, scale
}

var (
	// scaleNames are the words for a scale, other than nameWords, that are also common in names.
	scaleNames = setOf("thousand million mills miles minor cent pence")
	// beforeNames are followed by a person or a place. "In" and "of" are also followed by a unit.
	beforeNames = setOf("to for from at near by")
)

// isInName reports whether word i is a word for a scale that is part of a proper name, as in
// "to Thousand Oaks", "for General Mills" and "in Lipa City", but not "in Thousand Naira".
func (o *Options) isInName(words []string, i int) bool {
	isProper := func(j int) bool {
		if j < 0 || j >= len(words) {
			return false
		}
		first, size := utf8.DecodeRuneInString(words[j])
		rest := words[j][size:]
		h := o.readHeading(words[j])
		isOrdinary := h.unit != unit{} || paymentKind.knows(h) || accountKind.knows(h) || claimFillers[h.name]
		return unicode.IsUpper(first) && rest == strings.ToLower(rest) && (j == i || !isOrdinary)
	}
	word := fold(words[i])
	if !scaleNames[word] && !nameWords[word] || !isProper(i) {
		return false
	}
	start := i
	for isProper(start-1) && !beforeNames[fold(words[start-1])] {
		start--
	}
	afterPreposition := start > 0 && beforeNames[fold(words[start-1])]
	return isProper(i+1) && (i == 0 || nameWords[word]) || afterPreposition && (start < i || isProper(i+1))
}

// currenciesIn returns the currencies in a text that is known to describe the table. It records any
// mention of cents or thousands in t.remarks.scale.
func (t *table) currenciesIn(line int, what, text string) unit {
	u, scale := t.mentions(line, what, text)
	if scale != nil {
		t.remarks.scale = scale
	}
	return u
}

var (
	aboutAmounts = regexp.MustCompile(`\b(amounts?|values|figures|balances|currency|betrage?|betraege|werte|angaben|salden|wahrung|montants?|devise|importes?|importi|bedragen|kwoty|waluta)\b|^\W*(in|en) \S+$`)
	// quotedSum matches a sum such as 12.50 EUR, which says nothing about other amounts.
	quotedSum = regexp.MustCompile(`\d ?(\pL+|\p{Sc})|\p{Sc} ?\d|\S+\.(csv|xlsx|txt|tsv)\S*`)
	// rejectedNote matches the reason that --rejected writes above a line.
	rejectedNote = regexp.MustCompile(`^# line \d`)
)

// readComment takes note of a comment such as "# amounts in cents". Other comments can say anything.
func (t *table) readComment(line int, text string) {
	if t.remarks.origin.Batch == "" {
		t.remarks.origin = parseOrigin(text)
	}
	if strings.Contains(text, RetryNotice) {
		t.remarks.retryNotice = true
	}
	if len(text) > 200 || rejectedNote.MatchString(text) || !aboutAmounts.MatchString(fold(text)) {
		return
	}
	u, scale := t.mentions(line, "comment", quotedSum.ReplaceAllString(text, " "))
	if scale != nil {
		t.remarks.commentScale = scale
	}
	if u.currencies != "" {
		t.remarks.comment, t.remarks.commentUsed = u, false
	}
}

// withTitle applies the currency of the titles and comments to an amount that has none.
func (t *table) withTitle(a Amount) Amount {
	t.remarks.commentUsed = true
	if a.Currencies == "" {
		a.Currencies = t.remarks.title.and(t.remarks.comment).currencies
	}
	return a
}

// claim is a total or a number of rows that a text states, as in "Count: 2".
type claim struct {
	amount  Amount
	isCount bool
}

var (
	labelledNumber = regexp.MustCompile(`(\pL[\pL\p{Sc} .()]*)([:=;,|\t" ]*)(?:[A-Z]{3} |\p{Sc} ?)?(-?\d+(?:[.,' \x{a0}]\d+)*)`)
	sqlFooter      = regexp.MustCompile(`^\W*(\d+) (rows?|row\(s\)|Zeilen?|lignes?)( affected| selected| betroffen| in set.*)?\W*$`)
	countWords     = setOf("anzahl count number nombre numero aantal liczba pocet antal")
	entryWords     = setOf("payments transfers transactions records rows lines entries items accounts zahlungen uberweisungen buchungen datensatze zeilen posten " +
		"positionen konten virements paiements lignes pagos pagamenti betalingen przelewow")
	claimFillers = setOf(`grand control batch all aller record of the in for by s pay paid payment transfer transaction due units
		der des die zahlung uberweisung de du d l la le del della di en paiement virement pago pagar pagamento`)
)

// claimsIn returns the totals and counts in a row. Labels with other words, such as "Total hours", are
// about something else.
func (t *table) claimsIn(r row) (claims []claim) {
	if m := sqlFooter.FindStringSubmatch(r.text); m != nil {
		return []claim{{Amount{Number: m[1]}, true}}
	}
	for _, m := range labelledNumber.FindAllStringSubmatch(r.text, -1) {
		var total, count, entries, other bool
		for _, word := range wordOrSign.FindAllString(m[1], -1) {
			w := fold(word)
			_, isUnit := t.options.unitOf(word, false)
			total, count, entries = total || totalWords[w] || w == "kontrollsumme", count || countWords[w], entries || entryWords[w]
			other = other || !(isUnit || totalWords[w] || w == "kontrollsumme" || countWords[w] || entryWords[w] || claimFillers[w] || paymentKind.headers[w] == roleAmount)
		}
		a, err := t.options.parseAmount(m[3])
		isYear := m[2] == "" && len(m[3]) == 4 && strings.HasPrefix(m[3], "20")
		if count && !entries && !total && !slices.Contains([]string{"anzahl", "count", "aantal", "antal", "record count"}, strings.TrimSpace(fold(m[1]))) {
			continue // "Batch number 7"
		}
		if err == nil && !other && !isYear && (total || count) {
			claims = append(claims, claim{a, count || entries && m[3] == strconv.Itoa(t.totals.entries)})
		}
	}
	return claims
}

// checkClaims compares the totals and counts in a row with the entries that have been read.
func (t *table) checkClaims(r row, where string) {
	for _, c := range t.claimsIn(r) {
		switch n := strconv.Itoa(t.totals.entries); {
		case t.summary.Problems.Count > 0: // the bad lines were not counted
		case !c.isCount:
			if err := t.totals.check(c.amount, where); err != nil {
				t.summary.Problems.Add(r.line, err.Error())
			}
		case strings.Replace(c.amount.Number, ".", "", 1) != n:
			t.summary.Problems.Add(r.line, fmt.Sprintf("this row counts %s entries, but the table has %s: add the missing lines, or correct or delete this row", c.amount.Number, n))
		}
	}
}

var (
	clockTime   = regexp.MustCompile(`^\(?([\d-]+T)?\d\d?:\d\d(:\d\d)?\S{0,6}$`)
	footerWords = setOf("erstellt erzeugt exportiert gedruckt stand seite datum wahrung generated created exported printed page date currency " +
		"genere cree edite imprime generado creado pagina generato creato stampato aangemaakt wygenerowano strona")
)

// isFooter reports whether a row below the entries is prose, or a label with its value.
func (t *table) isFooter(r row, cells []cell) bool {
	if filled(cells) == 1 && isSentence(cells[0].text) {
		return true
	}
	l, values := t.layout, withoutEmpty(cells)
	if len(values) == 0 || t.hasAccounts(cells) || slices.ContainsFunc(values, func(c cell) bool { return isValue(c) && !isNumber(c.text) && !clockTime.MatchString(c.text) }) {
		return false
	}
	words := strings.FieldsFunc(fold(values[0].text), func(r rune) bool { return !unicode.IsLetter(r) })
	return len(t.claimsIn(r)) > 0 || len(words) > 0 && footerWords[words[0]] && (len(values) <= 2 || !isNumber(at(cells, l.index[t.kind.money]).text))
}

// hasAccounts reports whether a row has the accounts that an entry needs.
func (t *table) hasAccounts(cells []cell) bool {
	has := func(r role) bool { return isAccount(at(cells, t.layout.index[r]).text) }
	if t.kind == accountKind {
		return has(roleName)
	}
	return has(roleTo) && (has(roleFrom) || t.options.From != "" && at(cells, t.layout.index[roleFrom]).text == "")
}

// finishRemarks reads the footers, and makes the checks that need all entries.
func (t *table) finishRemarks() {
	m := &t.remarks
	for _, r := range t.top {
		t.checkClaims(r, "below")
	}
	for _, r := range t.footers {
		t.skip(r, "footer")
		t.checkClaims(r, "above")
		m.spans.add(0, r.line, t.currenciesIn(r.line, "footer", r.text))
	}
	if !m.commentUsed {
		m.spans.add(0, 1<<31-1, m.comment)
	}
	if m.scale == nil && (t.hasUnits || !t.options.Unitless) {
		m.scale = m.commentScale
	}
	if m.scale == nil || !t.totals.unscaled {
		return
	}
	l, text := t.layout, m.scale.Text
	if l != nil && l.column(t.kind.money).stated {
		return
	}
	if l != nil && l.index[t.kind.money] >= 0 {
		text += fmt.Sprintf(". If the word is no unit, pass --columns %s_whole=%s", roleKeys[t.kind.money], columnLetter(l.index[t.kind.money]))
	}
	t.summary.Problems.Add(m.scale.Line, text)
}
