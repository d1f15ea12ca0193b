package payfile

import (
	"strings"
	"testing"
)

func TestExpiredAccounts(t *testing.T) {
	const expired, opened = "refused: the account has expired", "a:x 1 0 open"
	o := Options{Today: "2026-05-10"}
	const headers, values = "name,currency,balance,*\na:x,EUR,1,2026-05-09", "name,currency,balance,Expiry date\na:x,EUR,1,*"
	wantEach(t, o, headers, "Expires On|expires_at|Expiration date|Valid until|Gift card expiry|Gültig bis|Date d'expiration", expired)
	wantEach(t, o, headers, "Passport expiry|Valid from", opened)
	wantEach(t, o, values, "9.5.2026|2026-05-09T23:59:59Z|04/26|2026-04|1700000000|04/06/2026", expired)
	wantEach(t, o, "name,currency,balance,Expired\na:x,EUR,1,*", "yes", expired)
	wantEach(t, o, "name,currency,balance,state,Expires\na:x,EUR,1,*,2020-01-01", "frozen", "a:x 1 0 frozen")
	wantEach(t, Options{Today: o.Today, Columns: []string{"ignore=D"}}, values, "2020-01-01", opened)

	for value, warns := range map[string]bool{"2026-05-10": true, "05/26": true, "next summer": true, "": false, "never": false, "9999-12-31": false} {
		f, err := ReadAccounts(t.Context(), strings.NewReader(strings.Replace(values, "*", value, 1)), o)
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
		if f.Entries != 1 || (f.ExpiryWarning != "") != warns || len(f.UnusedDates) > 0 {
			t.Errorf("%q: got %+v, want one entry, no unused dates, and expiry warning = %t", value, f.Summary, warns)
		}
	}
}
