package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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

	// An expiry that has not passed gets a warning, unless it means "never".
	for value, warns := range map[string]bool{"2026-05-10": true, "05/26": true, "next summer": true, "": false, "never": false, "9999-12-31": false} {
		f, err := ReadAccounts(t.Context(), strings.NewReader(strings.Replace(values, "*", value, 1)), o)
		require.NoError(t, err)
		f.Close()
		require.Equal(t, 1, f.Entries, "%q", value)
		require.Equal(t, warns, f.ExpiryWarning != "", "%q", value)
		require.Empty(t, f.UnusedDates, "%q", value)
	}
}
