package payfile

import "strings"

// Header is the header above a Row.
const Header = rejectedHeader

// Row returns the accounts and the amount of a payment as a rejected file has them.
func (p *Payment) Row() string {
	return `"` + strings.Join([]string{p.From, p.To, p.Amount.String(), p.Amount.Currencies}, `","`) + `",,,`
}
