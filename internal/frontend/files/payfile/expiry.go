package payfile

// This file checks the expiry dates, such as those of gift cards. The bank has no such
// date, so an expired balance would become money that can be spent.

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
)

var (
	// expiryHeader does not match the expiry of something else, such as a passport.
	expiryHeader = regexp.MustCompile(`^(is |has )?((gift ?card|card|voucher|code|account|balance|credit|points) )?((date|fecha|data) (of|de|di|d) )?` +
		`(exp|expir\w+|(valid|good|redeemable|usable) (until|till|thru|through|to)|(use|redeem) by|ablauf(datum)?|abgelaufen|verfall(sdatum)?|verfallt|` +
		`gultig bis|valable jusqu au|caducidad|scadenza|validade|vervaldatum|geldig tot)( (on|at|am|le|date|dt|time|utc|yyyy|yy|mm|dd))*$`)
	unixTime = regexp.MustCompile(`^(\d{10})(\d{3})?$`)
)

// lastDays returns the days on which a cell may mean that something is last valid.
func (d *dates) lastDays(c cell) []string {
	if days := d.readings(c); days != "" {
		return strings.Fields(days)
	}
	if m := unixTime.FindStringSubmatch(c.text); m != nil {
		seconds, _ := strconv.ParseInt(m[1], 10, 64) // it has ten digits
		return []string{time.Unix(seconds, 0).UTC().Format(time.DateOnly)}
	}
	for _, form := range []string{"1/06", "1/2006", "1.2006", "2006-01", "Jan 2006", "January 2006"} {
		if month, err := time.Parse(form, c.text); err == nil {
			return []string{month.AddDate(0, 1, -1).Format(time.DateOnly)}
		}
	}
	return nil
}

// checkExpiry refuses a payment or an open account that has expired according to the ignored column
// i. For any other expiry of an account, it sets Summary.ExpiryWarning.
func (t *table) checkExpiry(i int, cells []cell) error {
	l, c := t.layout, at(cells, i)
	switch {
	case !l.columns[i].marks.expiry, c.value() == "", c.word() == "never", noValue.MatchString(c.word()), neverDate.MatchString(c.text):
		return nil
	case stateOf(at(cells, l.index[roleState]).text) != client.AccountOpen:
		return nil
	}
	isPast := func(day string) bool { return day < t.options.Today }
	expired := slices.ContainsFunc(t.dates.lastDays(c), isPast) || yesValues[c.word()] && strings.Contains(l.columns[i].words, "expired")
	if expired && t.kind == paymentKind {
		return fmt.Errorf("the line has expired (%s), but the money that it pays would not: delete the line. "+
			"To pay every line, or to resume or reverse a batch that has sent it, pass --columns ignore=%s", quote(cmp.Or(c.shown, c.text)), columnLetter(i))
	}
	if expired {
		return fmt.Errorf("the account has expired (%s), but its balance could be spent: delete the line, or write frozen in a column named state. "+
			"To import every line as it is, pass --columns ignore=%s", quote(cmp.Or(c.shown, c.text)), columnLetter(i))
	}
	if t.kind == accountKind && t.summary.ExpiryWarning == "" {
		t.summary.ExpiryWarning = fmt.Sprintf("%s is ignored: nothing will enforce these expiry dates, so the balances can still be spent afterwards. "+
			"To confirm this, pass --columns ignore=%s", l.label(i), columnLetter(i))
	}
	return nil
}
