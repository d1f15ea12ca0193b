package payfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWeakFlagIsPaidWithAWarning(t *testing.T) {
	for _, c := range []struct{ header, first, second string }{
		{"Locked", "no", "yes"},
		{"is_locked", "0", "1"},
		{"Locked on", "", "2026-10-31"},
		{"Redeemable", "yes", "no"},
		{"Spendable", "yes", ""},
	} {
		file := "from,to,amount," + c.header + "\na:x,b:x,1.50," + c.first + "\na:x,c:x,2.50," + c.second

		// Both lines count. A guess would make the command ask a question, so there is none.
		s := summaryOf(t, Options{}, file)
		require.Equal(t, 2, s.Entries, c.header)
		require.Contains(t, s.MarkWarning, "line 3", c.header)
		require.Contains(t, s.MarkWarning, "--columns ignore=D", c.header)
		require.Empty(t, s.Guess, c.header)

		// Following the advice leaves no warning.
		s = summaryOf(t, choosing("ignore=D"), file)
		require.Empty(t, s.MarkWarning, c.header)
		require.Empty(t, s.Categories()[0].Marked, c.header)
	}
}

func TestDisabledLineIsRefused(t *testing.T) {
	const marked = "refused: the line is marked"
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1,false", "Enabled|Activated|Card redeemable", marked)
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1,yes", "Disabled|Suspended|Inactive|Account locked", marked)
	wantEach(t, Options{}, "from,to,amount,Locked\na:x,b:x,1,*", "cancelled|on hold|paid", marked)
	wantEach(t, Options{}, "name,currency,balance,Locked\na:x,EUR,5,*", "yes", marked)
	wantEach(t, Options{}, "name,currency,balance,Spendable\na:x,EUR,5.00,*", "no|0", marked)
}

func TestEmptyValueIsNoFlag(t *testing.T) {
	const never = `NULL|\N|never|9999-12-31|0000-00-00 00:00:00`
	wantEach(t, Options{}, "from,to,amount,Suspended on\na:x,b:x,1,*", never, "a:x>b:x 1")
	wantEach(t, Options{}, "name,currency,balance,Deactivated on\na:x,EUR,5,*", never, "a:x 5 0 open")
}
