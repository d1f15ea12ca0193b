package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// wantEach reads a file once for each of the texts, which replaces the * in the file, and checks
// the result.
func wantEach(t *testing.T, o Options, file, texts, want string) {
	t.Helper()
	read := describePayments
	if strings.HasPrefix(file, "name,") {
		read = imported
	}
	for text := range strings.SplitSeq(texts, "|") {
		content := strings.Replace(file, "*", text, 1)
		got := read(strings.NewReader(content), o)
		part, refused := strings.CutPrefix(want, "refused: ")
		if refused {
			require.Contains(t, got, part, "%q", content)
		} else {
			require.Equal(t, want, got, "%q", content)
		}
	}
}

func choosing(columns ...string) Options { return Options{Columns: columns} }

func TestDebtsAreNotImportedAsMoney(t *testing.T) {
	const file, opened = "name,currency,*\na:x,EUR,3.50", "a:x 3.50 0 open"
	wantEach(t, Options{}, file, "Balance due|Amount due|Outstanding balance|Debit|Owed|Arrears|Loan balance|Offener Betrag|Solde dû|To pay", "refused: with a minus")
	wantEach(t, Options{}, file, "Opening balance|Current balance|Solde du compte", opened)
	wantEach(t, choosing("balance=C"), file, "Balance due", opened)
	wantEach(t, Options{}, file+",0.00", "Debit,Credit|Credit,Debit|Haben,Soll|Dr (EUR),Cr (EUR)", "refused: credit minus debit")
}

func TestMixedDirections(t *testing.T) {
	const file, paid = "from,to,amount,kind\ns:x,a:x,1,Deposit\ns:x,b:x,2,*", "s:x>a:x 1; s:x>b:x 2"
	wantEach(t, Options{}, file, "WITHDRAWAL|cash-out|Auszahlung|debit", "refused: s:x would pay both")
	wantEach(t, Options{}, file, "deposit|top-up|fee|", paid)
	wantEach(t, choosing("ignore=kind"), file, "withdrawal", paid)
	wantEach(t, Options{}, "from,to,amount,kind\na:x,s:x,1,in\nb:x,s:x,2,*", "out", "refused: s:x would receive both")
	wantEach(t, Options{}, "from,to,amount,kind\ns:x,a:x,1,in\nb:x,s:x,2,*", "out", "s:x>a:x 1; b:x>s:x 2")
}

func TestRejectedLinesAndClosedAccounts(t *testing.T) {
	const marked = "refused: the line is marked"
	wantEach(t, Options{}, "from,to,amount,action\na:x,b:x,1,*", "reject|Declined|DENY|abgelehnt", marked)
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1,2024-02-29", "Rejection date|Account closed on", marked)
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1,2024-02-29", "Termination date|Closing date", "a:x>b:x 1")
	wantEach(t, Options{}, "from,to,amount,rejection_reason\na:x,b:x,1,*", "|-|NULL|none", "a:x>b:x 1")

	const file, opened = "name,currency,balance,*\na:x,EUR,1,29.02.2024", "a:x 1 0 open"
	wantEach(t, Options{}, file, "account inactivated|Closing date|closed_at|Deactivated on|Auflösungsdatum", marked)
	wantEach(t, Options{}, file, "Opened on|Statement closing date", opened)
	wantEach(t, choosing("ignore=D"), file, "closed_at", opened)
	wantEach(t, Options{}, "name,currency,balance,closed_at\na:x,EUR,1,*", "|NULL|9999-12-31", opened)
	wantEach(t, Options{}, "name,currency,balance,state,closed_at\na:x,EUR,0,*,2024-02-29", "closed", "a:x 0 0 closed")
}

func TestScalesBesideTheAmount(t *testing.T) {
	const file, scaled = "from,to,amount,asset\na:x,b:x,1250,*", "refused: a scale that is not applied"
	wantEach(t, Options{}, file, "EUR/2|usd/2|COIN/6|EUR cents|minor units|TEUR|in thousands", scaled)
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1250,EUR/2", "unit|xyz", scaled)
	wantEach(t, Options{}, "from;to;amount;*\na:x;b:x;1250;2", "scale|assetScale|exponent", scaled)
	wantEach(t, Options{}, "name,currency,balance,asset\na:x,EUR,1250,*", "EUR/2", scaled)
	wantEach(t, choosing("ignore=D"), file, "EUR/2", "a:x>b:x 1250")
	wantEach(t, Options{}, file, "JPY/0", "a:x>b:x 1250 JPY")
	wantEach(t, Options{}, "from,to,amount_minor,asset\na:x,b:x,1250,*", "USD/2", "a:x>b:x 1250 minor USD")
	wantEach(t, Options{}, "from,to,amount_minor,asset\na:x,b:x,1250,*", "USD/4", scaled)
	wantEach(t, Options{}, "from,to,amount,flat\na:x,b:x,1250,*", "TOP/2|INV/12", "a:x>b:x 1250")
}

func TestHeadersThatOnlyResembleMoney(t *testing.T) {
	const file = "from,to,*\na:x,b:x,2.50"
	wantEach(t, Options{}, file, "Top-up amount|TOP_UP_AMOUNT|topUpAmount", "a:x>b:x 2.50")
	wantEach(t, Options{}, file, "Top-up|All-in amount", "refused: --columns amount=C")
	wantEach(t, Options{}, file, "Amount (TOP)|TOP amount|amount_top", "a:x>b:x 2.50 TOP")
	const beside = "from,to,*,Payout Purpose,Payout Id,Payout Mode\na:x,b:x,2.50,rent,4711,IMPS"
	wantEach(t, Options{}, beside, "Payout Amount (in Rupees)", "a:x>b:x 2.50 rupees 4711")
	wantEach(t, Options{}, beside, "Weekly payout", "refused: --columns amount=C")
}

func TestActorsOfAnExportAreNotInterpreted(t *testing.T) {
	wantEach(t, Options{}, "from,to,amount,actor_by,actor_via\na:x,b:x,2.50,*,http", "void|cents|usd|1.5|c:x", "a:x>b:x 2.50")
}
