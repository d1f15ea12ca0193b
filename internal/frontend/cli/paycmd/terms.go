package paycmd

import (
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/text/cmdline"
)

func effectiveDateFlag(f *pflag.FlagSet, date *string) {
	f.StringVar(date, "effective-date", "", "count the payment in the books of `DATE`, such as 2026-11-30; needs the right accounts (default: the day of its commit)")
}

func forceFlag(f *pflag.FlagSet, force *bool) {
	f.BoolVar(force, "force", false, "skip the checks of funds, freezes and maximum balances; needs the right accounts")
}

// termsFlags adds --effective-date, --overdraw and --force.
func termsFlags(f *pflag.FlagSet, t *bank.Terms) {
	effectiveDateFlag(f, &t.EffectiveDate)
	forceFlag(f, &t.Forced)
	f.BoolVar(&t.Overdraw, "overdraw", false, "pay even without sufficient funds, as for a chargeback; needs the right accounts")
}

// TermsWords formats terms as command-line flags, for a suggested command.
func TermsWords(t bank.Terms) (line string) {
	if t.EffectiveDate != "" {
		line += " --effective-date " + cmdline.Word(t.EffectiveDate)
	}
	if t.Overdraw {
		line += " --overdraw"
	}
	if t.Forced {
		line += " --force"
	}
	return line
}

// termsText describes a payment's terms for people. It is empty if the payment has none.
func termsText(effectiveDate string, overdraw, forced bool) string {
	if effectiveDate != "" {
		effectiveDate = "effective " + effectiveDate
	}
	return output.WithMarks(effectiveDate, overdraw, forced)
}

// termsHint names the terms with which a refused payment could succeed. It is empty if there are none.
func termsHint(r *client.Result) string {
	switch {
	case r.Reason == client.ReasonPeriodLocked && r.Already.IsZero(): // since an earlier refusal, the period may have been reopened
		return periodLockedHint(r.Transfer.EffectiveDate)
	case r.Reason == client.ReasonInsufficientFunds && !r.RefundOf.IsZero():
		return "to refund even without sufficient funds, repeat it with a new --id and --overdraw, which needs the right accounts"
	case r.Reason == client.ReasonConditionFailed:
		return "read the balances again, and if the payment is still due, send it with a new --id"
	}
	return ""
}

// periodLockedHint says what to do about a payment that the period lock has refused.
func periodLockedHint(effectiveDate string) string {
	hint := "repeat it with a new --id and an --effective-date after the closed period, which \"raftbank books\" shows"
	if effectiveDate != "" {
		hint += "; or first run: raftbank books reopen " + effectiveDate
	}
	return hint
}
