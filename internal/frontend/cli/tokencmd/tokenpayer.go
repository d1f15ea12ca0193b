package tokencmd

import (
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/server/daemon"
)

// payerFlags are the flags of a token that pays from one account.
type payerFlags struct {
	flags      *pflag.FlagSet
	from, upTo string
}

func (p *payerFlags) addFlags(f *pflag.FlagSet) {
	p.flags = f
	f.StringVar(&p.from, "pays-from", "", "let the token pay customers from this one `ACCOUNT`, over HTTP and in the console; not with the rights transfer or accounts")
	f.StringVar(&p.upTo, "up-to", "", "with --pays-from, the largest `AMOUNT` of one transfer and its currency, such as \"20.00 EUR\"; it does not limit their sum")
	for _, name := range []string{"pays-from", "up-to"} {
		f.Lookup(name).Annotations = map[string][]string{app.NoVariable: nil}
	}
}

// typedLimit matches an amount with its currency before or after it.
var typedLimit = regexp.MustCompile(`^(?:([A-Z][A-Z0-9]*) )?(\d+(?:\.(\d+))?) ?([A-Z][A-Z0-9]*)?$`)

// apply adds the flags to the options of a token. Only the bank knows the decimal places of its own
// currencies, so the token has the limit as a decimal number.
func (p *payerFlags) apply(o *daemon.TokenOptions) error {
	o.PaysFrom = p.from
	if p.from != "" && len(o.Rights) == 0 {
		o.Rights = []string{"read"}
	}
	if !p.flags.Changed("up-to") {
		return nil
	}
	m := typedLimit.FindStringSubmatch(strings.ToUpper(strings.Join(strings.Fields(p.upTo), " ")))
	if m == nil || (m[1] == "") == (m[4] == "") || strings.Trim(m[2], "0.") == "" {
		return exit.Usagef(`invalid --up-to %q: must be a positive amount without commas, and a currency code, such as "20.00 EUR"`, p.upTo)
	}
	number, fraction := m[2], m[3]
	currency := m[1] + m[4]
	if places, standard := client.Currency(currency).Digits(); standard && len(fraction) > places {
		return exit.Usagef("invalid --up-to %q: %s has %d decimal places", p.upTo, currency, places)
	}
	o.UpTo = number + " " + currency
	return nil
}
