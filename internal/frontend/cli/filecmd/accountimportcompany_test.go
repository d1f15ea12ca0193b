package filecmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// importedSettings returns the settings of a company account, as in "payout=true refundable=false".
func importedSettings(b clitest.Teller, name string) string {
	b.Helper()
	chart, err := b.Bank.Books().Chart(b.Context())
	require.NoError(b.T, err)
	account, exists := chart.Named(name)
	require.True(b.T, exists, name)
	return fmt.Sprintf("payout=%t refundable=%t", account.Payout, account.Refundable)
}

func TestImportReadsPayoutAsASetting(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	b.Want(exit.OK, "account import "+b.File("name,type,currency,payout,refundable\n@cafe,liability,EUR,1,1\n@vat,liability,EUR,0,1\n")+" -o json", `"deposits":0`)
	require.Equal(t, "payout=true refundable=true", importedSettings(b, "@cafe"))
	require.Equal(t, "payout=false refundable=true", importedSettings(b, "@vat"))

	file := b.File("name,type,currency,balance,payout,refundable\n@deli,liability,EUR,40.00,true,true\n@network,liability,EUR,10.00,TRUE,no\nana:eur,,EUR,5,,\n")
	for range 2 {
		b.Want(exit.OK, "account import "+file+" --strict --fail-on-warning -o json", `"deposits":3`)
	}
	require.Equal(t, "payout=true refundable=true", importedSettings(b, "@deli"))
	require.Equal(t, "payout=true refundable=false", importedSettings(b, "@network"))
}

func TestImportOnlyRestrictsAnExistingCompanyAccount(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	b.Want(exit.OK, "account open @tips --type revenue")
	command := func(values string) string {
		return "account import --columns balance= " + b.File("name,type,payout,refundable\n@tips,,"+values+"\n")
	}
	b.Want(exit.OK, command("true,false")+" --dry-run")
	require.Equal(t, "payout=false refundable=true", importedSettings(b, "@tips"))
	b.Want(exit.OK, command("true,false")+" --fail-on-warning")
	require.Equal(t, "payout=true refundable=false", importedSettings(b, "@tips"))

	b.Want(exit.Usage, command("false,")+" --fail-on-warning", "will be a payout account")
	b.Want(exit.Usage, command(",true")+" --fail-on-warning", "will not be refundable")
	b.Want(exit.OK, command("false,true"))
	require.Equal(t, "payout=true refundable=false", importedSettings(b, "@tips"))
}

func TestExportedChartIsImported(t *testing.T) {
	old := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	for _, account := range []string{"@bank --type asset", "@vat --type liability --refundable true", "@shop --type liability --refundable true --payout true",
		"@network --type expense --refundable false", "@tips --type revenue --refundable false"} {
		old.Want(exit.OK, "account open "+account)
	}
	exported := clitest.MustRun(t, old.Bank, "books", "-o", "csv")
	for _, b := range []clitest.Teller{old, {T: t, Bank: clitest.NewMemBank(t)}} {
		b.Want(exit.OK, "account import "+b.File(exported)+" --dry-run")
		b.Want(exit.OK, "account import "+b.File(exported)+" --strict --fail-on-warning --columns balance=")
		require.Equal(t, exported, clitest.MustRun(t, b.Bank, "books", "-o", "csv"))

		// What followed from the type has not become a setting.
		b.Want(exit.OK, "account set @bank --type liability --refundable true")
		require.Equal(t, "payout=false refundable=true", importedSettings(b, "@bank"))
	}
}

func TestImportRefusesUnclearSettings(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	for lines, want := range map[string]string{
		"@a,revenue,EUR,true\n@b,revenue,EUR,maybe\n": "must be true or false",
		"@a,revenue,EUR,true\n@a,revenue,USD,false\n": "an earlier line gives @a payout=true",
		"@a,revenue,EUR,1\nana:eur,,EUR,1\n":          "could be money",
	} {
		b.Want(exit.Usage, "account import "+b.File("name,type,currency,payout\n"+lines), want)
	}
	b.Want(exit.Usage, "account import --fail-on-warning "+b.File("name,type,balance,refundable\n@bank,asset,0,true\n"), "will not be refundable")
}

func TestImportReadsPayoutsOfMoneyIfTold(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	for _, c := range []struct{ name, file, flags string }{
		{"amounts", "name,currency,Payout\nana:eur,EUR,1\nben:eur,EUR,12.50\n", " --columns balance=payout"},
		{"only 1 and 0 for customers", "name,currency,payout\ncy:eur,EUR,1\ndi:eur,EUR,0\n", " --columns balance=payout"},
		{"amounts of company accounts", "name,type,currency,payout\n@a,revenue,EUR,1\n@b,revenue,EUR,40\n", " --columns balance=payout"},
		{"a chosen column", "name,type,currency,payout\n@c,revenue,EUR,1\n", " --columns balance=payout"},
		{"a flag of customers", "name,currency,balance,payout\ned:eur,EUR,1,true\n", ""},
	} {
		t.Log(c.name)
		b.Want(exit.OK, "account import --fail-on-warning --dry-run -o json "+b.File(c.file)+c.flags, `"balance":"100"`)
	}
}

func TestImportChecksTheLimitOnCompanyAccountsFirst(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	b.Want(exit.OK, "account open @vat --type liability --refundable true")
	command := func(newNames int) string {
		var file strings.Builder
		file.WriteString("name,type,currency,balance\n@vat,liability,EUR,0\n@fees,revenue,EUR,0\n")
		for i := range newNames {
			fmt.Fprintf(&file, "@s%d,revenue,EUR,0\n@s%[1]d,revenue,USD,0\n", i)
		}
		return "account import " + b.File(file.String())
	}

	// Existing accounts and further currencies need no room.
	b.Want(exit.OK, command(999)+" --dry-run")

	b.Want(exit.Refused, command(1000)+" --dry-run", "1,000 new company accounts, and the bank has 1,")
	b.Want(exit.Refused, command(1000), "nothing was sent")
	b.Want(exit.Refused, "account show @s0")
}

func TestImportRefusesTheStateOfACompanyAccountFirst(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	for _, line := range []string{"@vat,revenue,EUR,5,0,frozen", "@vat,revenue,EUR,5,7,open", "@fees,,EUR,0,0,closed"} {
		command := "account import " + b.File("name,type,currency,balance,credit_line,state\n"+line+"\n")
		b.Want(exit.Refused, command+" --dry-run", "no state and no credit line")
		b.Want(exit.Refused, command, "would refuse 1 line")
	}
	b.Want(exit.Refused, "account show @vat")
}

func TestImportOpensALiabilityOnlyWithRefundable(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	without := "account import " + b.File("name,type,currency\nana:eur,,EUR\n@vat,liability,EUR\n@network,liability,EUR\n")

	// Nothing is sent, and a dry run says so too.
	b.Want(exit.Usage, without+" --dry-run", "@vat: a new liability needs", "@network: a new liability needs")
	b.Want(exit.Usage, without, "in a column named refundable")
	b.Want(exit.Refused, "account show ana:eur")

	// The line that opens the account needs the setting, and those for further currencies do not.
	const header = "name,type,currency,refundable\n"
	b.Want(exit.Usage, "account import "+b.File(header+"@vat,liability,EUR,\n@vat,liability,USD,true\n"), "line 2")
	b.Want(exit.OK, "account import "+b.File(header+"@vat,liability,EUR,true\n@vat,liability,USD,\n@network,liability,EUR,false\n"))

	// A file without the setting can be imported again, and changes nothing.
	b.Want(exit.OK, without)
	require.Equal(t, "payout=false refundable=true", importedSettings(b, "@vat"))
	require.Equal(t, "payout=true refundable=false", importedSettings(b, "@network"))
}
