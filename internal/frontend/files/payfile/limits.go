package payfile

import (
	"regexp"
	"slices"
	"strings"
)

var (
	maxBalanceHeader = regexp.MustCompile(`^max(imum)? ?bal(ance)?\b`)
	// capHeader must match the whole header, because a "daily cap" or "cap rate" is something else.
	capHeader = regexp.MustCompile(`^((balance|wallet|account)? ?cap|balance ?(max|maximum|ceiling)|max(imum)? (wallet|account) balance|` +
		`(hochst|hoechst|maximal)(saldo|guthaben)|solde maxim(um|al)|saldo (maximo|massimo))( in)?( units)?$`)

	overdraftHeader = regexp.MustCompile(`[ck]red(ie?|y)t|overdraft|dispo|berziehung|decouvert|descubierto|fido|scoperto`)
	// creditWords may accompany a word for a limit in the header of a credit line. Any other word, as in
	// "Daily credit limit" or "Overdraft used", may change its meaning.
	creditWords = setOf("credit credito kredit line ligne linea of de di in en amount units account customer current total max maximum facility " +
		"approved agreed arranged allowed authorised authorized granted autorise autorizado accordato eingeraumter " +
		"creditlimit overdraftlimit dispolimit disporahmen uberziehungslimit uberziehungsrahmen kredytowy")
)

// namesMaxBalance reports whether a header clearly means a maximum balance. CAP in capitals does not:
// it is also the Italian postcode.
func (h heading) namesMaxBalance() bool {
	return maxBalanceHeader.MatchString(h.words) && !h.has(dateWord) || capHeader.MatchString(h.bare) && h.text != "CAP"
}

// grantsCredit reports whether a column that was taken for the credit line may be used as one.
func (c column) grantsCredit() bool {
	if c.chosen || c.text == "" {
		return true
	}
	isOther := func(w string) bool { return !creditWords[w] && vocabulary[w] != limitWord }
	return c.has(limitWord) && c.is(overdraftHeader) && !slices.ContainsFunc(strings.Fields(c.bare), isOther)
}
