package payfile

// This file has the two tables of headers: those that give a column its role, and those that only
// describe a line. Any other column is refused until the user names it, so a missing entry costs
// the user a flag, and never money.

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// kind describes a kind of table. Its headers match in any case or spacing; see squeeze.
type kind struct {
	roles []role // the first three are the columns of a file without a header
	money role
	party role // the account that a line is about
	// headers give a column its role. A header of money may also have a unit. Adding a header for
	// roleID would give the lines of stored batches other ids.
	headers map[string]role
	// fallbacks give a role only if no column has one of its headers.
	fallbacks map[string]role
}

var paymentKind = &kind{
	roles: []role{roleFrom, roleTo, roleAmount, roleCurrency, roleReference, roleDate, roleID, roleEffectiveDate, roleOverdraw},
	money: roleAmount,
	party: roleTo,
	headers: byHeader(map[role]string{
		roleFrom: `from, payer, sender, source, src, debtor, from account, payer account, source account, debit account,
			paid from, DbtrAcct, von, Auftraggeber, Auftraggeberkonto`,
		roleTo: `to, payee, recipient, receiver, beneficiary, destination, dst, creditor, to account, payee account,
			destination account, credit account, paid to, CdtrAcct, an, Empfänger, Empfängerkonto`,
		roleAmount:    "amount, amt, payment amount, net pay, payout, InstdAmt, Betrag, montant, importe, importo, bedrag",
		roleID:        "id, uuid, identifier, EndToEndId, payment id, transfer id, transaction id, txn id, tx id",
		roleReference: "reference, ref, payment reference, RmtInf, Verwendungszweck",
		roleDate:      "date, pay date, payment date, value date, booking date, posting date, Datum, Buchungsdatum",
		roleCurrency:  "currency, currency code, ccy, Währung",
		roleOverdraw:  "overdraw",
	}),
	fallbacks: byHeader(map[role]string{
		roleTo:        "account, Konto, wallet, employee, seller, vendor",
		roleReference: "description, memo, note, notes",
	}),
}

var accountKind = &kind{
	roles: []role{roleName, roleCurrency, roleBalance, roleCreditLine, roleState, roleEffectiveDate, roleType, roleMaxBalance},
	money: roleBalance,
	party: roleName,
	headers: byHeader(map[role]string{
		roleName:       "name, account name",
		roleCurrency:   "currency, currency code, ccy, Währung",
		roleBalance:    "balance, opening balance, Saldo, Kontostand, solde",
		roleCreditLine: "credit line, credit limit, overdraft, overdraft limit, Dispo",
		roleState:      "state, status",
		roleType:       "type, account type",
		roleMaxBalance: "max balance, maximum balance, cap, balance cap",
		rolePayout:     "payout",
		roleRefundable: "refundable",
	}),
	fallbacks: byHeader(map[role]string{roleName: "account, Konto"}),
}

var (
	// harmlessHeaders only describe a line.
	harmlessHeaders = headerSet(`name, first name, last name, full name, employee name, payee name, payer name,
		recipient name, Vorname, Nachname, employee number, employee no, employee id, staff number, staff no, Personalnummer,
		Personalnr, department, team, cost center, Abteilung, Kostenstelle, e-mail, phone, postcode, PLZ, IBAN, BIC, period, month, week,
		remarks, comment, comments, Bemerkung, description, memo, note, notes, #, no, nr`)
	// payslipHeaders are harmless beside "net pay", which is calculated from them.
	payslipHeaders = headerSet("gross, gross pay, gross salary, tax, income tax")

	// exportHeaders are the other columns of raftbank's exports of transfers and of accounts.
	exportHeaders = map[role]map[string]bool{
		roleAmount: headerSet(`time, key, status, type, detail, metadata, hold, refund_of, sent_id, event_id, after, forced,
			committed_at, part, total`),
		roleBalance: headerSet("account, available, held, metadata"),
	}
	// actorHeaders mark an export of transfers, and may hold any word.
	actorHeaders = headerSet("actor_by, actor_via")
	// lastExportHeaders follow actorHeaders. Anywhere else, uuid is the id of a line.
	lastExportHeaders = headerSet("available, uuid, summary_from, summary_to, summary_amount, summary_currency")
)

// These patterns match heading.words.
var (
	// paymentIDHeader is the fallback for the id. It does not match the ids of people, orders or
	// batches, which several lines may share.
	paymentIDHeader = regexp.MustCompile(`^((external|ext|unique|client|sender) )?` +
		`(payout|payment|transfer|transaction|txn|disbursement|instruction|request|idempotency|external|ext|unique|item|auszahlungs?|externe) ?` +
		`(item )?(id|uuid|identifier|key)$`)
	// These two only improve advice. A column with an idWord is offered as the id, and numbers under
	// a codeHeader are not offered as the amount.
	idWord     = regexp.MustCompile(`\b(id|uuid|identifi\w+|kennung|(payment|payout|transfer|transaction) (no|nr|number))\b`)
	codeHeader = regexp.MustCompile(`(\b(id|no|number|code|line|row|pos)|nr|nummer)$`)
)

// roleOf returns the role that a header gives by itself, or roleNone.
func (k *kind) roleOf(h heading) role {
	switch {
	case h.is(effectiveHeader):
		return roleEffectiveDate
	case h.text == "CAP": // the Italian postcode
		return roleNone
	case k.headers[h.bare].isMoney():
		return k.headers[h.bare]
	}
	return k.headers[h.name]
}

// fallbackOf returns the role that a header gives if no better column has it, or roleNone.
func (k *kind) fallbackOf(h heading) role {
	if k == paymentKind && h.is(paymentIDHeader) {
		return roleID
	}
	return k.fallbacks[h.name]
}

// knows reports whether a header is in one of the two tables.
func (k *kind) knows(h heading) bool {
	return k.roleOf(h) != roleNone || k.fallbackOf(h) != roleNone || harmlessHeaders[h.name]
}

// heading is the text of one header cell, in the forms in which it is compared.
type heading struct {
	text  string // "Net Pay (EUR)"
	words string // "net pay eur"
	name  string // "netpayeur"
	bare  string // "netpay"
	unit  unit
}

var (
	camelCase  = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)
	wordOrSign = regexp.MustCompile(`\pL*\$|[\pL\pM]+|\p{Sc}`)
	// headerPart also matches digits and signs, so that "Amount 2" and "Amount %" are no "Amount".
	headerPart = regexp.MustCompile(wordOrSign.String() + `|\S`)
	// wordCodes are the currency codes that are also ordinary words.
	wordCodes = setOf("top all cup")
)

// maxHeaderBytes limits the text that is compared with the tables.
const maxHeaderBytes = 200

func (o *Options) readHeading(text string) heading {
	h := heading{text: text}
	if len(text) > maxHeaderBytes {
		return h
	}
	if uncommented := strings.TrimLeft(text, "#/ "); uncommented != "" {
		text = uncommented
	}
	h.name = squeeze(text)
	text = camelCase.ReplaceAllString(strings.ReplaceAll(text, "GBp", "pence"), "$1 $2")
	h.words = strings.Join(wordOrSign.FindAllString(fold(text), -1), " ")

	var parts []string
	for _, part := range headerPart.FindAllString(text, -1) {
		if squeeze(part) != "" {
			parts = append(parts, o.splitCompound(part)...)
		}
	}
	for i, part := range parts {
		beginsPhrase := wordCodes[fold(part)] && i+1 < len(parts) && !isMoneyHeader(parts[i+1]) // Top-up
		if u, ok := o.unitOf(part, !beginsPhrase); ok {
			h.unit = h.unit.and(u)
		} else if !slices.Contains([]string{"in", "unit", "units"}, fold(part)) || h.bare == "" {
			h.bare += squeeze(part)
		}
	}
	if h.unit == (unit{}) { // "Amount in" and "Amount (units)" say something else
		h.bare = h.name
	}
	return h
}

// splitCompound splits a word such as "amountcents" or "Centbetrag" into its header and its unit.
func (o *Options) splitCompound(word string) []string {
	isUnit := func(text string) bool {
		_, ok := o.unitOf(text, false)
		return ok
	}
	for i := range word {
		head, tail := word[:i], word[i:]
		if isUnit(tail) && isMoneyHeader(head) || isUnit(head) && isMoneyHeader(tail) {
			return []string{head, tail}
		}
	}
	return []string{word}
}

func isMoneyHeader(text string) bool {
	name := squeeze(text)
	return paymentKind.headers[name].isMoney() || accountKind.headers[name].isMoney()
}

func (h heading) is(pattern *regexp.Regexp) bool { return pattern.MatchString(h.words) }

// key returns a header in the spelling of raftbank's own: "Credit line" is credit_line.
func (h heading) key() string { return underscores.Replace(strings.ToLower(h.text)) }

// isCode reports whether a header is that of row numbers or other codes.
func (h heading) isCode() bool { return h.text == "#" || h.is(codeHeader) }

// squeeze removes the case, the accents, the spacing and the brackets of a header.
func squeeze(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || strings.ContainsRune("_-.:;*()[]", r) {
			return -1
		}
		return r
	}, fold(text))
}

// byHeader turns lists of headers, separated by commas, into a map from each header to its list's key.
func byHeader[K comparable](lists map[K]string) map[string]K {
	squeezed := map[K]string{}
	for key, list := range lists {
		squeezed[key] = strings.ReplaceAll(squeeze(list), ",", " ")
	}
	return byWord(squeezed)
}

func headerSet(list string) map[string]bool { return byHeader(map[bool]string{true: list}) }

func setOf(words string) map[string]bool { return byWord(map[bool]string{true: words}) }

// byWord turns lists of words into a map from each word to the key of its list.
func byWord[K comparable](lists map[K]string) map[string]K {
	all := map[string]K{}
	for key, words := range lists {
		for word := range strings.FieldsSeq(words) {
			if other, ok := all[word]; ok && other != key {
				panic("two lists have the word " + word)
			}
			all[word] = key
		}
	}
	return all
}

var plainLetters = strings.NewReplacer("ß", "ss", "ł", "l", "ø", "o", "æ", "ae")

// fold returns a text in lower case and without accents.
func fold(s string) string {
	if s = strings.ToLower(s); len(s) == utf8.RuneCountInString(s) {
		return s
	}
	return plainLetters.Replace(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFD.String(s)))
}
