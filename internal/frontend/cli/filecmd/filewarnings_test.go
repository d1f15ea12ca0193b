package filecmd_test

import (
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestOverlappingExportsRetryALineOnce(t *testing.T) {
	o := newOffice(t)
	const export = "id,to,amount\nPO-2,nora:eur,200\n"
	const command = fromShop + "--global-ids --batch "

	// Only the batch that was refused first offers a retry.
	o.want(command+"week1", "week1.csv", export, exit.Refused, "!warning", "--global-ids --retry")
	o.want(command+"week2", "week2.csv", export, exit.Refused, "may still be unpaid", "!--global-ids --retry")
	o.want(command+"week1", "week1.csv", export, exit.Refused, "!warning", "--global-ids --retry")
	o.want(fromShop+"--global-ids --batch week3 --fail-on-warning", "week3.csv", export, exit.Usage, "may still be unpaid")
}

// If a mistyped account is corrected and the batch is run again, the line is retried only on
// request. The corrected file is then recognized as a repeat under other batch names.
func TestCorrectedFileIsARepeat(t *testing.T) {
	o := newOffice(t)
	o.want(fromShop+"--batch july", "wages.csv", strings.Replace(payroll, "ben", "bne", 1), exit.Refused, "there is no account bne:eur")
	o.want(fromShop+"--batch july", "wages.csv", payroll, exit.Usage, "has changed since", "!there is no account")
	o.want(fromShop+"--batch july --retry", "wages.csv", payroll, exit.OK, "1 committed")
	o.want(fromShop, "wages.csv", payroll, exit.Usage, repeatRefusal)
	o.want(fromShop+"--fail-on-warning", "copy.csv", payroll, exit.Usage, samePayments)
	o.want(fromShop+"-o json", "wages.csv", payroll+"ana:eur,1", exit.Usage, "a file of this name ran", `"committed":0`)
}

func TestWarningsHaveCodesAndCanStopARun(t *testing.T) {
	o := newOffice(t)
	for _, c := range []struct{ command, text, code string }{
		{"file-transfer", "from,to,amount,note\nshop:eur,ana:eur,25," + strings.Repeat("x", 200), "long_notes"},
		{"file-transfer", "from,to,amount,currency\n1,2,3,JPY", "currency"},
	} {
		listed := `"code":"` + c.code + `"`
		o.want(c.command+" -o json --dry-run", c.code+".csv", c.text, exit.OK, listed)
		o.cancels.Store(0)
		o.want(c.command+" -o json --fail-on-warning", c.code+".csv", c.text, exit.Usage, listed, `"committed":0`)
		if o.cancels.Load() != 0 {
			t.Errorf("%s: a run that was stopped wrote %d markers", c.code, o.cancels.Load())
		}
	}
}

func TestUnknownSubunitMustBeStated(t *testing.T) {
	o := newOffice(t)
	const accounts = "name,currency,Balance (kobo)\ntayo:ngn,NGN,250000\n"
	o.want("account import", "a.csv", accounts, exit.Usage, "balance_minor=Balance (kobo)", "balance_whole=Balance (kobo)")
	o.want("account import --dry-run --columns balance_minor=C", "a.csv", accounts, exit.OK, "2,500.00 NGN")
	o.want("account import --columns balance_minor=C", "a.csv", accounts, exit.OK)
	const pay, file = "file-transfer --from @world --dry-run ", "to,Amount (kobo)\ntayo:ngn,250000\n"
	o.want(pay, "p.csv", file, exit.Usage, "amount_minor=Amount (kobo)", "amount_whole=Amount (kobo)")
	o.want(pay+"--columns amount=B", "p.csv", file, exit.Usage, "amount_minor=B")
	o.want(pay+"--strict --columns amount_minor=B", "p.csv", file, exit.OK, " 2,500.00 NGN")
	o.want(pay+"--strict --columns amount_whole=B", "p.csv", file, exit.OK, " 250,000.00 NGN")
	o.want(pay, "p.csv", "to,Amount (cents)\nana:eur,250\n", exit.OK, " 2.50 EUR")
	o.want(pay+"--strict", "p.csv", "to,Amount (blips)\nana:eur,250\n", exit.Usage, "amount_minor=", "amount_whole=")
}

func TestDisabledCardIsNotImported(t *testing.T) {
	newOffice(t).want("account import", "cards.csv", "Account,Currency,Balance,Enabled\nc1:eur,EUR,3,true\nc2:eur,EUR,50,false\n", exit.Usage,
		`"false" in line 3 may mean that the line does not count`)
}

func TestRetryAndDryRunAreAsStrictAsTheRun(t *testing.T) {
	o := newOffice(t)
	rest := filepath.Join(t.TempDir(), "rest")
	const flags = " --strict --fail-on-warning --fail-on-abort --rejected "
	o.want(fromShop+"-o table --batch aug"+flags+rest+".csv", "pay.csv", "to,amount\nsven:eur,4\n", exit.Refused,
		"Wrote a report of 1 refused line", flags+rest+".csv --retry")
	o.want(fromShop+"--dry-run --fail-on-abort", "big.csv", "to,amount\nana:eur,792281625142643375935439503.36\n", exit.Refused)
}

func TestRefusalsAreTrueAndComplete(t *testing.T) {
	o := newOffice(t)
	for _, c := range [][]string{
		{"transfer shop:eur nobody:eur 12 --id j1 -o json", `"id":"j1"`, `"sent_id":"j1"`, `"amount":""`},
		{"hold shop:eur nobody:eur 12 --for 1h --id j2 -o json", `"sent_id":"j2"`, `"amount":""`},
		{"hold shop:eur ana:eur 12 --for 1h --id j3"},
		{"hold list ana:eur -o table", "--incoming"},
		{"account set shop:eur --state closed -o json", `"reason":"`},
		{"account set shop:eur --state frozen"},
		{"transfer shop:eur ana:eur 1", "frozen"},
	} {
		_, out := clitest.RunLine(t, o, c[0])
		for _, text := range c[1:] {
			if !strings.Contains(out, text) {
				t.Errorf("%s does not print %s:\n%s", c[0], text, out)
			}
		}
	}
}

func TestExportWithUUIDsIsStillAPaymentFile(t *testing.T) {
	const export = "time,id,key,status,from,to,amount,currency,reference,actor_by,actor_via,uuid," +
		"summary_from,summary_to,summary_amount,summary_currency\n" +
		",a,K,committed,shop:eur,ana:eur,1.00,EUR,,,,3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b,shop:eur,ana:eur,1.00,EUR\n" +
		",b,L,committed,shop:eur,ana:eur,1.00,EUR,,,,,shop:eur,ana:eur,1.00,EUR\n"
	o := newOffice(t)
	for _, flags := range []string{"", "--strict --columns ignore=time,ignore=key,ignore=status"} {
		o.want("file-transfer --dry-run "+flags, "found.csv", export, exit.OK, `id "id" (B)`, "total: 2.00 EUR", "!warning")
	}
}
