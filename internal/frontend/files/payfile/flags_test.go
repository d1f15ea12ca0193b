package payfile

import "testing"

func TestLockedOrExpiredLineNeedsAConfirmation(t *testing.T) {
	for _, c := range []struct{ header, first, second string }{
		{"Locked", "no", "yes"},
		{"Locked on", "", "2026-10-31"},
		{"Redeemable", "yes", "no"},
		{"Spendable", "yes", ""},
		{"Expires on", "2026-05-10", "2026-05-09"},
		{"State", "COMPLETED", "REVERTED"},
	} {
		o := Options{Today: "2026-05-10"}
		file := "from,to,amount," + c.header + "\na:x,b:x,1.50," + c.first + "\na:x,c:x,2.50,*"
		wantEach(t, o, file, c.second, "refused: bad line 3")
		wantEach(t, o, file, c.second, "refused: --columns ignore=D")

		o.Columns = []string{"ignore=D"}
		wantEach(t, o, file, c.second, "a:x>b:x 1.50; a:x>c:x 2.50")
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
