package payfile

import (
	"fmt"
	"regexp"
)

var (
	maxBalanceHeader = regexp.MustCompile(`^max(imum)? ?bal(ance)?\b`)
	// capHeader must match the whole header, because a "daily cap" or "cap rate" is something else.
	capHeader = regexp.MustCompile(`^((balance|wallet|account)? ?cap|balance ?(max|maximum|ceiling)|max(imum)? (wallet|account) balance|` +
		`(hochst|hoechst|maximal)(saldo|guthaben)|solde maxim(um|al)|saldo (maximo|massimo))( in)?( units)?$`)

	limitHeader     = regexp.MustCompile(`limie?t`)
	overdraftHeader = regexp.MustCompile(`[ck]redie?t|overdraft|dispo|berziehung|decouvert|descubierto|fido|scoperto`)
)

// namesMaxBalance reports whether a header clearly means a maximum balance. CAP in capitals does not:
// it is also the Italian postcode.
func (h heading) namesMaxBalance() bool {
	return maxBalanceHeader.MatchString(h.words) && !h.has(dateWord) || capHeader.MatchString(h.bare) && h.text != "CAP"
}

// limitDoubt returns a warning if the column of credit lines may be meant as maximum balances, or "".
func (l *layout) limitDoubt() string {
	c := l.column(roleCreditLine)
	if c.chosen || !limitHeader.MatchString(c.words) || overdraftHeader.MatchString(c.words) {
		return ""
	}
	i := l.index[roleCreditLine]
	return fmt.Sprintf("%s is read as the credit line, which allows an overdraft of that amount. "+
		"To cap the balance instead, pass --columns max_balance=%s. To confirm the overdraft, pass --columns credit_line=%[2]s",
		l.label(i), columnLetter(i))
}
