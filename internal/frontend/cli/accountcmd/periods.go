package accountcmd

import (
	"time"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// daysOfMonth returns the first and the last day of a month such as 2026-11. Error: usage.
func daysOfMonth(month string) (first, last string, err error) {
	start, err := time.Parse("2006-01", month)
	if err != nil {
		return "", "", exit.Usagef("invalid month %q: use the format 2026-11", month)
	}
	return start.Format(time.DateOnly), start.AddDate(0, 1, -1).Format(time.DateOnly), nil
}

// effectiveFlags adds the flags that select payments by the day on which they count.
func effectiveFlags(f *pflag.FlagSet, from, to *string) {
	f.StringVar(from, "effective-from", "", "omit payments that count in the books before `DATE`")
	f.StringVar(to, "effective-to", "", "omit payments that count in the books after `DATE`")
}

func knownAtFlag(f *pflag.FlagSet, text *string) {
	f.StringVar(text, "known-at", "", "go by the books as they stood"+app.AtUsage)
}

// withKnownAt returns a period with the value of --known-at, which may be empty. Error: usage.
func withKnownAt(a *app.App, p client.Period, text string) (_ client.Period, err error) {
	if text != "" {
		p.KnownAt, err = a.ParseMoment(text)
	}
	return p, err
}
