package payfile

import "testing"

func TestAdviceNeverDropsADoubtfulUnit(t *testing.T) {
	const headers, file = "Amount (base units)|Amount (raw value)|Amount blips", "from,to,*\na:x,b:x,250"
	wantEach(t, Options{}, file, headers, "refused: --columns amount_whole=C (or amount_minor=C")
	wantEach(t, choosing("amount_minor=C"), file, headers, "a:x>b:x 250 minor")
	wantEach(t, choosing("amount_whole=C"), file, headers, "a:x>b:x 250")

	// A choice between two columns offers the units too.
	wantEach(t, Options{}, "from,to,Amount blips,*\na:x,b:x,250,300", "Amount blops", "refused: amount_whole=C (or amount_minor=C")
}

func TestChoosingAColumnDoesNotStateItsUnit(t *testing.T) {
	o := choosing("amount=C")
	wantEach(t, o, "from,to,*\na:x,b:x,250", "Amount (base units)|Amount (blips)", "refused: amount_minor=C")
	wantEach(t, o, "from,to,amount_atomic_units\na:x,b:x,*", "250000.00", "refused: amount_minor=C")

	// A fraction or another unknown word leaves no doubt.
	wantEach(t, o, "from,to,*\na:x,b:x,2.50", "Amount (base units)", "a:x>b:x 2.50")
	wantEach(t, o, "from,to,*\na:x,b:x,250", "Amount (Acme Ltd)", "a:x>b:x 250")
}

func TestNameInATitleIsNoScale(t *testing.T) {
	const file = "*\nfrom,to,amount\na:x,b:x,250"
	const names = "Payouts to Thousand Oaks shops|Thousand Oaks payouts|Refunds for General Mills|Miles Davis royalties|Wages in Lipa City|Berlin Penny"
	const scales = "Payouts in Thousand Naira|Payouts (Thousand Naira)|Lohnliste Cent|Zahlungen in Cent Januar|Rounded to Thousand Dollars|Wages in lipa only"
	wantEach(t, Options{}, file, names, "a:x>b:x 250")
	wantEach(t, Options{}, file, scales, "refused: --columns amount_whole=C")
	wantEach(t, choosing("amount_whole=C"), file, "Shops in Thousand Oaks", "a:x>b:x 250")
}

func TestReferenceOrNameIsNoCurrency(t *testing.T) {
	wantEach(t, Options{}, "from,to,amount,currency,*\na:x,b:x,1,EUR,USD", "reference|Memo", "a:x>b:x 1 EUR USD")
	wantEach(t, Options{}, "from,to,amount,Last name\na:x,b:x,1,*", "Sterling|Pence", "a:x>b:x 1")
}

func TestSubunitIsRefused(t *testing.T) {
	const subunit, title = "refused: amount_whole=C", "refused: the title mentions"
	wantEach(t, Options{}, "from,to,*\na:x,b:x,250.50", "Amount (kobo)|Amount (Nigerian kobo)|Amount (penny)|amount_wei|Amount (Penny Market)", subunit)
	wantEach(t, Options{}, "*\nfrom,to,amount\na:x,b:x,250.00", "Wages in kobo|Wages in lipa|Amounts in lipa only", title)
}
