package backupcmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/restore"
	"raftbank/internal/text/human"
)

// maxOverdueShown is how many overdue holds the text of restore lists.
const maxOverdueShown = 10

// needsHoldGrace refuses --hold-grace 0s for a source that may have lost requests.
func needsHoldGrace(why string) error {
	return exit.Usagef("--hold-grace 0s needs a source that has lost nothing, but %s", why).
		Hint("nothing was created. Stop the bank and specify the data directories of all its servers, " +
			"or omit the flag, so that holds stay open while you resend their captures")
}

// overdueList presents the overdue holds of a restored bank.
type overdueList struct {
	holds []restore.OverdueHold
	dir   string // the new bank's directory
	whole bool   // the text is not limited to maxOverdueShown
}

func reportHolds(holds []restore.OverdueHold) []report.OverdueHold {
	out := make([]report.OverdueHold, len(holds))
	for i, h := range holds {
		out[i] = report.OverdueHold{Key: h.Key, From: h.From, Rest: h.Rest, Currency: h.Currency, ExpiresAt: h.ExpiresAt}
	}
	return out
}

// expiringText points to the holds that will become overdue.
func expiringText(holds []restore.OverdueHold, dir string) string {
	if len(holds) == 0 {
		return ""
	}
	return fmt.Sprintf("\n%s lists %s whose expiry is within the bank's first 24 hours.\n"+
		"The money stays held until those hours are over, unless you release a hold after its expiry.\n",
		filepath.Join(dir, restore.ExpiringFile), human.Plural(len(holds), "hold"))
}

// text lists the holds and says what to do with them.
func (l overdueList) text(style output.Style) string {
	if len(l.holds) == 0 {
		return ""
	}
	shown := l.holds
	if !l.whole {
		shown = shown[:min(len(shown), maxOverdueShown)]
	}
	rows := make([][]string, len(shown))
	for i := range shown {
		rows[i] = shown[i].Row()
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nThe bank has %s, because no hold expires during its first 24 hours:\n", human.Plural(len(l.holds), "overdue hold"))
	for _, line := range style.Lines("key from #rest currency expires_at", rows) {
		b.WriteString(line + "\n")
	}
	if more := len(l.holds) - len(shown); more > 0 {
		fmt.Fprintf(&b, "  and %s more\n", human.Count(more))
	}
	fmt.Fprintf(&b, "The whole list is in %s.\n", filepath.Join(l.dir, restore.OverdueFile))
	b.WriteString("Unless a hold was extended, release it after you resend the requests from before its expiry,\n" +
		"and before any later ones: raftbank hold release KEY --from ACCOUNT\n")
	return b.String()
}
