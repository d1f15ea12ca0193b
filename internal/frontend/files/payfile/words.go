package payfile

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// sense is what a word of a header means. A header's senses are combined into a bit set.
type sense uint32

const (
	payerWord  sense = 1 << iota
	payerHint        // also has other meanings: source
	payerSmall       // counts only beside its opposite: de, dr
	payerParty       // says who usually pays, not which way money goes: employer
	payeeWord
	payeeHint
	payeeSmall
	payeeParty
	amountWord
	amountHint // an amount if there is no better column: net, total
	wageWord   // an amount that goes from a business to a person: salary, payout
	currencyWord
	referenceWord
	noteWord
	dateWord
	idWord
	accountWord
	nameWord
	numberWord
	balanceWord
	limitWord
	stateWord
	multiplierWord // thousands
	otherWord      // marks a column that is known not to be needed: tax, postcode
	fillerWord
	unknownWord

	payerSide = payerWord | payerHint | payerParty
	payeeSide = payeeWord | payeeHint | payeeParty
)

// vocabulary has the words of English, German, French, Spanish, Italian, Portuguese, Dutch, Polish,
// Czech and the Nordic languages, and the element names of ISO 20022, in lower case without accents.
// Adding a word can change how a begun batch is read; see the package documentation.
var vocabulary = byWord(map[sense]string{
	payerWord | fillerWord: "payer", // also as in "à payer"
	payerWord: `from payor sender debtor dbtr remitter originator ordering orderer drawer debited
			von auftraggeber zahler absender zahlungspflichtiger zahlungspflichtige schuldner debitor belastung
			debiteur payeur emetteur expediteur donneur debiter ordenante pagador remitente deudor emisor
			ordinante mittente debitore pagatore pagante addebito remetente devedor ordenador
			betaler opdrachtgever afzender verzender nadawca nadawcy platnik platnika zleceniodawca zleceniodawcy platce odesilatel
			fran fra avsandare betalare afsender avsender maksaja отправитель плательщик`,
	payerHint:  "source src debit origin quelle quell origen origine origem cargo debito bron",
	payerSmall: "de da van od z desde depuis dr dare debe",
	payerParty: "employer arbeitgeber employeur empleador werkgever soll buyer kaufer",
	payeeWord: `to payee receiver recipient creditor cdtr beneficiary credited
			an nach empfanger empfaenger begunstigter begunstigte beguenstigter glaubiger kreditor gutschrift
			beneficiaire destinataire crediteur creancier crediter vers beneficiario destinatario acreedor receptor
			creditore accredito ricevente credor favorecido recebedor naar ontvanger begunstigde
			odbiorca odbiorcy beneficjent prijemce till til mottagare modtager mottaker saaja получатель`,
	payeeHint:  "destination dest dst target credit ziel destino destinazione abono credito bestemming",
	payeeSmall: "a para aan do cr avere haber",
	payeeParty: "employee mitarbeiter arbeitnehmer salarie empleado dipendente werknemer vendor supplier lieferant fournisseur proveedor fornitore haben seller merchant",
	amountWord: `amount amt betrag montant importe monto importo ammontare montante quantia bedrag kwota castka
			belopp belob belop summa maara сумма`,
	amountWord | wageWord: "payout auszahlung",
	amountHint:            "sum value total net netto neto nett summe wert umsatz somme valeur cantidad valor valore somma price preis",
	amountHint | wageWord: "salary wage wages gehalt lohn salaire salario stipendio salaris",
	currencyWord:          "currency ccy cur curr wahrung waehrung wkz whg devise monnaie moneda divisa moeda valuta munt munteenheid waluta mena valuutta unit einheit валюта",
	referenceWord: `reference ref remittance rmt ustrd unstructured purpose verwendungszweck zweck vwz referenz libelle motif communication
			referencia concepto causale riferimento omschrijving mededeling kenmerk referentie tytul tytulem referens viite назначение`,
	noteWord: `note notes memo description desc comment comments message remark remarks narrative details text subject reason
			notiz bemerkung kommentar beschreibung betreff mitteilung commentaire remarque objet nota descripcion
			comentario descrizione descricao opmerking opis zprava meddelande besked melding viesti`,
	dateWord:    "date dt datum wertstellung termin fecha data dato paivamaara дата",
	idWord:      "id uuid identifier identifiant identificador identificativo kennung",
	accountWord: "account acct acc accnt konto kto compte cuenta conto conta rekening rachunek ucet tili wallet iban счет",
	nameWord:    "name nm nom nombre nome naam nazwa namn navn",
	numberWord:  "number no nr num nummer numero numer n code pos position row line zeile lfd",
	balanceWord: "balance bal saldo kontostand guthaben bestand solde balans остаток",
	limitWord: `limit overdraft creditline dispo dispokredit kreditlinie kreditrahmen kreditlimit uberziehung rahmen
			decouvert limite descubierto fido scoperto kredietlimiet limiet`,
	stateWord:      "state status zustand etat statut estado stato",
	multiplierWord: "thousand thousands k tsd tausend teur keur kusd tchf milliers miles migliaia million millions mio millionen micros millis mills millicents",
	otherWord: `gross brutto brut bruto lordo tax vat steuer mwst ust tva iva deductions abzuge hours stunden rate percent
			quantity menge anzahl available held zip postcode plz phone telefon bic swift blz bank agt agent year jahr month monat
			birth geburt kostenstelle ultimate ultmt address adresse email`,
	fillerWord: `of the in for by s der des die du d l la le del della di en em w pay paid payment transfer transaction txn tx trx
			zahlung zahlungs uberweisung uberweisungs buchung buchungs ausfuhrung ausfuhrungs paiement virement ordre pago pagar pagamento
			bonifico betaling przelewu instd instr instructed reqd requested exctn execution booking due inf info information party customer
			opening initial anfangs start eroffnungs current end units iso ausgezahlt
			othr pmt esecuzione ejecucion execucao uitvoering uitvoerings realizacji wykonania`,
})

// phrases are replaced before a header is split into words.
var phrases = strings.NewReplacer("end to end", "", "endtoend", "", "credit line", "limit", "credit limit", "limit", "line of credit", "limit",
	"ligne de credit", "limit", "limite de credit", "limit ", "linea de credito", "limit", "a payer", "", "to pay", "", "paid by", "payer",
	"value date", "date", "date de valeur", "date", "fecha valor", "date", "data valuta", "date", "valutadatum", "date",
	"top up amount", "amount", "topup amount", "amount", "cost center", "kostenstelle", "cost centre", "kostenstelle",
	" dr a c", " debit account", " cr a c", " credit account", " dr acc", " debit acc", " cr acc", " credit acc", " dr ledger", " debit account", " cr ledger", " credit account")

var unitHeaders = setOf("unit einheit")

var totalWords = setOf("total totals subtotal sum summe gesamt gesamtsumme gesamtbetrag zwischensumme endsumme insgesamt ergebnis gesamtergebnis " +
	"totale totaal totalt totaux somme suma soma razem celkem summa yhteensa итого")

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

var (
	camelCase  = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)
	wordOrSign = regexp.MustCompile(`\pL*\$|[\pL\pM]+|\p{Sc}`)
	// scaled matches headers such as "Amount ('000)", "Amount x100" and "T€".
	scaled = regexp.MustCompile(`(?i)(^|\D)1?[ ,.']?000(\D|$)|[x×*/] ?100\b|\b[tkm][€$£]|[€$£][km]\b|%`)
)

// heading is what the text of one header cell says.
type heading struct {
	text   string
	words  string // the words of the text, folded and separated by spaces
	bare   string // words without the unit
	senses sense
	unit   unit
	due    bool // it says "to pay"
}

func (h heading) has(s sense) bool { return h.senses&s != 0 }

func (o *Options) readHeading(text string) heading {
	h := heading{text: text}
	if len(text) > 200 {
		h.senses = unknownWord
		return h
	}
	if scaled.MatchString(text) {
		h.senses |= multiplierWord
	}
	var words []string
	all := wordOrSign.FindAllString(camelCase.ReplaceAllString(strings.ReplaceAll(text, "GBp", "pence"), "$1 $2"), -1)
	for i, word := range all {
		folded := fold(word)
		if u, ok := o.unitOf(word, vocabulary[folded] == 0 && !beginsPhrase(all[i:])); ok {
			h.unit = h.unit.and(u)
		} else {
			words = append(words, folded)
		}
	}
	h.words = strings.Join(wordOrSign.FindAllString(fold(camelCase.ReplaceAllString(text, "$1 $2")), -1), " ")
	h.bare = strings.Join(words, " ")
	h.due = h.is(dueHeader)
	for word := range strings.FieldsSeq(phrases.Replace(" " + h.bare)) {
		h.senses |= senseOf(word, &h.unit)
	}
	return h
}

// wordCodes are the currency codes that headers also use as words.
var wordCodes = setOf("top all cup")

// beginsPhrase reports whether the first of some words only looks like a currency code, as in "Top-up"
// and "All-in amount", but not in "TOP amount" or "amount_all".
func beginsPhrase(words []string) bool {
	return len(words) > 1 && wordCodes[fold(words[0])] && vocabulary[fold(words[1])]&(amountWord|amountHint|balanceWord) == 0
}

// senseOf looks up a word, which may be a compound such as Empfängerkonto or amountcents.
func senseOf(word string, u *unit) sense {
	if s := vocabulary[word]; s != 0 {
		return s
	}
	part := func(w string) sense {
		if _, ok := scaleWords[w]; ok || commonCodes[strings.ToUpper(w)] {
			return fillerWord
		}
		return vocabulary[w] | vocabulary[strings.TrimSuffix(w, "s")]&^unknownWord
	}
	for i := len(word) - 2; i >= 2; i-- {
		head, tail := word[:i], word[i:]
		if part(head) == 0 || len(head) < 3 && head != "to" {
			continue
		}
		rest := part(tail)
		if rest == 0 {
			rest = senseOf(tail, u)
		}
		if rest&unknownWord == 0 {
			for _, w := range []string{head, tail} {
				if found, ok := (&Options{}).unitOf(w, false); ok {
					*u = u.and(found)
				}
			}
			return part(head) | rest
		}
	}
	for _, suffix := range []string{"nummer", "nr", "betrag", "konto", "status"} {
		if strings.HasSuffix(word, suffix) {
			return vocabulary[suffix] | unknownWord
		}
	}
	return unknownWord
}

// Ranks say how well a header fits a role.
const (
	rankUnclear = 1 // not enough for the payer, the payee or the money
	rankPartial = 2
	rankLikely  = 3
	rankSure    = 4
)

// paymentRole returns the role that a header of a payment file names, and its rank, or 0.
func paymentRole(h heading, sample string) (role, int) {
	const payer, payee = payerWord | payerHint, payeeWord | payeeHint
	known := !h.has(unknownWord)
	only := func(s sense) bool { return h.senses&^(s|fillerWord) == 0 }
	rank := func(r int) int {
		if known {
			return r
		}
		return rankUnclear
	}
	side := func(word, hint sense) int {
		switch {
		case h.has(nameWord) && !h.has(accountWord):
			return rank(rankPartial)
		case h.has(word) || h.has(hint) && h.has(accountWord):
			return rank(rankSure)
		}
		return rank(rankLikely)
	}
	switch {
	case h.is(effectiveHeader):
		return roleEffectiveDate, rankSure
	case h.words == "overdraw":
		return roleOverdraw, rankSure
	case h.has(otherWord) && !h.has(accountWord), h.has(balanceWord | limitWord | stateWord):
		// A header such as "Payee bank" is used only if there is no better column, and then only
		// for the party that it names.
		if h.has(payer) != h.has(payee) && !h.has(amountWord|amountHint) {
			return map[bool]role{true: roleFrom, false: roleTo}[h.has(payer)], rankUnclear
		}
	case h.has(dateWord) && known, fold(h.text) == "valuta" && hasDigit(sample):
		return roleDate, rankSure
	case h.has(dateWord):
	case h.has(amountWord) && !(h.has(currencyWord) && (strings.Contains(h.text, "@") || commonCodes[sample])): // not Amt/@Ccy
		return roleAmount, rank(rankSure)
	case h.has(currencyWord) && !h.isPrice(): // not Unit price
		return roleCurrency, rank(rankSure)
	case h.has(referenceWord):
		return roleReference, max(rank(rankSure), rankPartial)
	case h.has(noteWord) && known:
		return roleReference, rankLikely
	case h.has(amountHint) && h.isPrice():
		return roleAmount, rank(rankPartial)
	case h.has(amountHint):
		return roleAmount, rank(rankLikely)
	case h.has(payer) && h.has(payee):
	case h.has(payer):
		return roleFrom, side(payerWord, payerHint)
	case h.has(payee):
		return roleTo, side(payeeWord, payeeHint)
	case h.has(payerParty) && !h.has(idWord|numberWord):
		return roleFrom, rankUnclear
	case h.has(payeeParty) && !h.has(idWord|numberWord):
		return roleTo, rankUnclear
	case h.has(payerSmall) && only(payerSmall|accountWord):
		return roleFrom, rankPartial
	case h.has(payeeSmall) && only(payeeSmall|accountWord):
		return roleTo, rankPartial
	case h.has(idWord) && only(idWord) && !strings.Contains(fold(h.text), "customer") && !strings.Contains(fold(h.text), "party"):
		return roleID, rankSure
	case h.unit != unit{} && only(0):
		return roleAmount, rankPartial
	}
	return 0, 0
}

// accountRole is like paymentRole, for a file of accounts.
func accountRole(h heading, sample string) (role, int) {
	rank := rankSure
	if h.has(unknownWord) {
		rank = rankUnclear
	}
	switch {
	case h.is(effectiveHeader):
		return roleEffectiveDate, rankSure
	case h.is(typeHeader) && !commonCodes[sample]:
		return roleType, rankSure
	case h.namesMaxBalance():
		return roleMaxBalance, rankSure
	case h.has(otherWord | dateWord):
	case h.has(limitWord), h.senses == payeeHint && strings.EqualFold(h.text, "credit"):
		return roleCreditLine, rank
	case h.has(balanceWord):
		return roleBalance, rank
	case h.has(currencyWord):
		return roleCurrency, rank
	case h.has(amountWord | amountHint):
		return roleBalance, min(rank, rankLikely)
	case h.has(stateWord) && rank == rankSure:
		return roleState, rank
	case h.has(nameWord):
		return roleName, rank
	case h.has(accountWord):
		return roleName, min(rank, rankLikely)
	case h.unit != unit{} && h.senses&^fillerWord == 0:
		return roleBalance, rankPartial
	}
	return 0, 0
}
