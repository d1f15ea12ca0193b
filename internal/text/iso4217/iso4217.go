package iso4217

import (
	"strings"

	"github.com/bojanz/currency"
)

// These codes are not in the library's list of current currencies. Earlier releases accepted them,
// and an account never changes its currency. If an update of the library drops a code,
// TestCurrenciesKeepTheirDigits in package client fails until the code is added here.
const (
	withdrawnWhole     = "ADP BYR ESP ITL LUF MGF MRO SLL STD TMM TRL ZMK ZWD"
	withdrawnWithCents = `
		AFA ALK ANG AOK AON AOR ARA ARL ARM ARP ATS AZM BAD BAN BEC BEF BEL BGL BGM BGN BGO BOL
		BOP BRB BRC BRE BRN BRR BRZ BUK BYB CLE CNX CSD CSK CUC CYP DDM DEM ECS ECV EEK ESA ESB
		FIM FRF GEK GHC GNS GQE GRD GWE GWP HRD HRK IEP ILP ILR ISJ KRH KRO LTL LTT LUC LUL LVL
		LVR MAF MCF MDC MKN MLF MTL MTP MVP MXP MZE MZM NIC NLG PEI PES PLZ PTE RHD ROL RUR SDD
		SDP SIT SKK SRG SUR TJR TPE UAK UGS USS UYP VEB VEF VNN XEU XFO XFU XRE YDD YUD YUM YUN
		YUR ZAL ZRN ZRZ ZWL ZWR
	`
	// special are metals, units of account, test codes and the offshore yuan. All are still in use.
	special = "CNH XAG XAU XBA XBB XBC XBD XDR XPD XPT XSU XTS XUA XXX"
)

// Digits returns the number of decimal places of a standard currency; ok is false for other codes.
func Digits(code string) (digits int, ok bool) {
	if n, ok := currency.GetDigits(code); ok {
		return int(n), true
	}
	if in(withdrawnWithCents, code) || in(special, code) {
		return 2, true
	}
	return 0, in(withdrawnWhole, code)
}

// Withdrawn reports whether a code is that of a currency that is no longer issued, such as DEM.
func Withdrawn(code string) bool { return in(withdrawnWithCents, code) || in(withdrawnWhole, code) }

// Guessed reports whether the number that Digits returns is not from the current ISO 4217, which
// lacks the withdrawn currencies and gives metals and units of account no minor unit.
func Guessed(code string) bool { return Withdrawn(code) || in(special, code) && code != "CNH" }

// in reports whether a code is in a list of three-letter codes.
func in(list, code string) bool {
	return len(code) == 3 && !strings.ContainsAny(code, " \t\n") && strings.Contains(list, code)
}
