package payfile

import "testing"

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
	wantEach(t, choosing("amount=C"), "from,to,*\na:x,b:x,250.50", "Amount (kobo)|Amount (Nigerian kobo)|Amount (penny)|amount_wei", subunit)
	wantEach(t, Options{}, "*\nfrom,to,amount\na:x,b:x,250.00", "Wages in kobo|Wages in lipa|Amounts in lipa only", title)
	wantEach(t, choosing("amount=C"), "from,to,*\na:x,b:x,250", "Amount (thousands)|Amount ('000)|amount_k|T€", "refused: scaled amounts")
}

// The advice adds to the flags that were given.
func TestUnitCanBeStatedAfterTheColumn(t *testing.T) {
	const file = "from,to,*\na:x,b:x,250"
	wantEach(t, choosing("amount=C", "amount_minor=C"), file, "Amount (kobo)", "a:x>b:x 250 minor")
	wantEach(t, choosing("amount=C", "amount_whole=C"), file, "Amount (kobo)", "a:x>b:x 250")
	wantEach(t, choosing("amount=C", "amount_whole=B"), file, "Amount (kobo)", "refused: more than once")
}

func TestScalesBesideTheAmount(t *testing.T) {
	const file, scaled = "from,to,amount,asset\na:x,b:x,1250,*", "refused: a scale that is not applied"
	wantEach(t, Options{}, file, "EUR/2|usd/2|COIN/6|TEUR|in thousands", scaled)
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1250,EUR/2", "unit|xyz|Remarks|currency", scaled)
	wantEach(t, Options{}, "from,to,amount,Remarks\na:x,b:x,1250,*", "EUR cents|minor units", scaled)
	wantEach(t, Options{}, "from;to;amount;*\na:x;b:x;1250;2", "scale|assetScale|exponent", "refused: --columns amount_minor=C")
	wantEach(t, Options{}, "name,currency,balance,asset\na:x,EUR,1250,*", "EUR/2", scaled)
	wantEach(t, choosing("ignore=D"), file, "EUR/2", "a:x>b:x 1250")
	wantEach(t, Options{}, "from,to,amount_minor,asset\na:x,b:x,1250,*", "USD/4", scaled)
	wantOffers(t, Options{}, [][]string{
		{"from,to,amount,asset\na:x,b:x,1250,JPY/0", "a:x>b:x 1250 JPY"},
		{"from,to,amount_minor,asset\na:x,b:x,1250,USD/2", "a:x>b:x 1250 minor USD"},
		{"from,to,amount,flat\na:x,b:x,1250,TOP/2", "a:x>b:x 1250"},
	})
}
