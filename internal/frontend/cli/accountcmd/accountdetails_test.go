package accountcmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/clitest"
)

func TestAccountDetailsAndEvents(t *testing.T) {
	c := clitest.NewBank(t)
	for _, x := range []struct {
		line         string
		code         int
		want, absent string
	}{
		{"account open ann:eur --currency EUR --metadata crm=42 -o table", 0, "crm=42", ""},
		{"account open bob:usd --currency USD", 0, "bob:usd", ""},
		{"account set ann:eur --metadata tier=gold --clear-metadata --state no_debits -o json", 0, `"metadata":{"tier":"gold"}`, "crm"},
		{"account set ann:eur --merge-metadata a=b --clear-metadata", 2, "cannot be combined", ""},
		{"account list --state no_debits -o json", 0, "gold", "bob"},
		{"account list --currency USD", 0, "bob:usd", "ann"},
		{"account list --state asleep", 2, "invalid account state", ""},
		{"transfer @world ann:eur 5 --id top-up --reference hello", 0, "committed", ""},
		{"transfer @world ann:eur 5 --id top-up --metadata try=2", 0, `which is kept: reference "hello"`, ""},
		{"transfer @world ann:eur 5 --id top-up -o json", 0, `"text_differs":true`, ""},
		{"transfer @world ann:eur 5 --id top-up --reference hello", 0, "committed", "warning"},
		{"events", 0, "committed @world ann:eur 5.00 EUR hello top-up", "account_"},
		{"events --types account_changed -o json", 0, `"changed":["state","metadata"]`, "hello"},
		{"events --types nothing", 2, "invalid event type", ""},
		{"erase --account ann:eur --account nobody:eur -o table", 3, "nobody:eur", "erased the"},
		{"erase --account ann:eur --account bob:usd -o table", 0, "erased the metadata of ann:eur", "bob"},
		{"account show ann:eur -o json", 0, `"version":3`, "gold"},
		{"account changes ann:eur", 0, "2 no_debits 0.00 state+metadata", ""},
		{"account changes ann:eur --limit 1 -o table", 0, "--after 3", "opened"},
	} {
		code, text := clitest.RunLine(t, c, x.line)
		text = strings.Join(strings.Fields(text), " ")
		require.Equal(t, x.code, code, "%s: %s", x.line, text)
		require.Contains(t, text, x.want, x.line)
		if x.absent != "" {
			require.NotContains(t, text, x.absent, x.line)
		}
	}
}
