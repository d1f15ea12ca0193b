package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"raftbank/internal/shard"
)

// Currency is the code of a currency: 1 to 4 capital letters and digits, for example EUR. The founding accounts of a bank whose configuration
// names none have "".
type Currency string

// ParseCurrency reads a currency's code. Error: *Error, usage.
func ParseCurrency(text string) (Currency, error) {
	if _, err := shard.ParseCurrency(text); err != nil {
		return "", &Error{Code: CodeUsage, Message: err.Error()}
	}
	return Currency(text), nil
}

// Digits returns the number of decimal places of a standard currency: a current ISO 4217 code, or a
// withdrawn or non-monetary one such as DEM or XAU. ok is false for any other code. A bank can
// override the number: see Client.Decimals.
func (c Currency) Digits() (digits int, ok bool) {
	if n, ok := currency.GetDigits(string(c)); ok {
		return int(n), true
	}
	if c.in(retainedWithCents) {
		return 2, true
	}
	return 0, c.in(retainedWhole)
}

// These codes are not in the library's list of current currencies. Earlier releases accepted them,
// and an account never changes its currency. If an update of the library drops a code,
// TestCurrenciesKeepTheirDigits fails until the code is added here.
const (
	retainedWhole     = "ADP BYR ESP ITL LUF MGF MRO SLL STD TMM TRL ZMK ZWD"
	retainedWithCents = `
		AFA ALK ANG AOK AON AOR ARA ARL ARM ARP ATS AZM BAD BAN BEC BEF BEL BGL BGM BGN BGO BOL
		BOP BRB BRC BRE BRN BRR BRZ BUK BYB CLE CNH CNX CSD CSK CUC CYP DDM DEM ECS ECV EEK ESA
		ESB FIM FRF GEK GHC GNS GQE GRD GWE GWP HRD HRK IEP ILP ILR ISJ KRH KRO LTL LTT LUC LUL
		LVL LVR MAF MCF MDC MKN MLF MTL MTP MVP MXP MZE MZM NIC NLG PEI PES PLZ PTE RHD ROL RUR
		SDD SDP SIT SKK SRG SUR TJR TPE UAK UGS USS UYP VEB VEF VNN XAG XAU XBA XBB XBC XBD XDR
		XEU XFO XFU XPD XPT XRE XSU XTS XUA XXX YDD YUD YUM YUN YUR ZAL ZRN ZRZ ZWL ZWR
	`
)

// in reports whether c is in a list of three-letter codes.
func (c Currency) in(list string) bool {
	return len(c) == 3 && c.code().String() == string(c) && strings.Contains(list, string(c))
}

// Decimals returns the numbers of decimal places that the bank's configuration sets. They take
// precedence over Currency.Digits.
func (c *Client) Decimals() map[Currency]int {
	all := map[Currency]int{}
	for _, d := range c.topology.AllDecimals() {
		all[Currency(d.Currency.String())] = int(d.Digits)
	}
	return all
}

// checkCurrency refuses what is no currency for a new account, since an account keeps its currency for ever: EURO, or none where the bank has one.
func (c *Client) checkCurrency(code Currency) error {
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, standard := code.Digits()
	own := slices.ContainsFunc(c.topology.Decimals, func(d shard.Decimals) bool { return d.Currency == code.code() })
	if standard || own || code.code() == c.topology.Currency {
		return nil
	}
	return &Error{Code: CodeUsage, Phase: "open", Message: fmt.Sprintf("unknown currency %q: not an ISO 4217 code", code),
		Hint: fmt.Sprintf("to define a custom currency, set its decimal places in the [decimals] section of the configuration: %s = 2", cmp.Or(code, "CODE"))}
}

// code returns the currency as a number; an impossible one gives one that no account has.
func (c Currency) code() shard.Currency {
	code, err := shard.ParseCurrency(string(c))
	if err != nil {
		return ^shard.Currency(0)
	}
	return code
}
