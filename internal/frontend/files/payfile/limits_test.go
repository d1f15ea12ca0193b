package payfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestCreditLinesAndMaximumBalancesAreToldApart(t *testing.T) {
	const credit, capped = `credit "50", maximum ""`, `credit "0", maximum "50"`
	for _, c := range []struct{ headers, value, columns, want string }{
		{"limit|Limit (EUR)|Limite", "50", "", "credit_line=D for an overdraft or --columns max_balance=D"},
		{"limit", "0", "", `credit "0", maximum ""`},
		{"credit_line|Credit limit|Overdraft limit|Kreditlimit|Dispo", "50", "", credit},
		{"Approved overdraft|Line of credit|Limite de crédit|Découvert autorisé|CREDITLIMIT|Überziehungsrahmen|Credit line (EUR)", "50", "", `credit "50"`},
		{"Daily limit|Balance limit|wallet_limit|Transfer limit|Daily credit limit|Overdraft used|Credit", "50", "", "does not clearly mean a credit line"},
		{"Daily limit", "50", "balance=C", "does not clearly mean a credit line"},
		{"Daily limit", "50", "credit_line=D", credit},
		{"Daily limit", "50", "ignore=D", `credit "0", maximum ""`},
		{"Daily limit|Credit", "0.00", "", `credit "0.00", maximum ""`},
		{"limit", "50", "credit_line=D", credit},
		{"limit", "50", "max_balance=D", capped},
		{"cap|Cap (EUR)|Cap in EUR|balance_cap|walletCap|Max. bal.|MAX_BALANCE|BALANCE MAX|Höchstsaldo", "50", "", capped},
		{"ceiling|max|daily cap|CAP", "50", "", "credit_line=D for an overdraft or --columns max_balance=D"},
		{"cap|max_balance", "None", "", `credit "0", maximum ""`},
		{"cap", "0", "", `maximum "0"`},
		{"cap", "unlimited", "", "0 or more, or none"},
		{"cap", "-1", "", "0 or more, or none"},
	} {
		for header := range strings.SplitSeq(c.headers, "|") {
			if got := limitsRead(t, header, c.value, c.columns); !strings.Contains(got, c.want) {
				t.Errorf("%s under %s\n got %s\nwant %s", c.value, header, got, c.want)
			}
		}
	}
}

// limitsRead describes how the fourth column of a file with one account is read.
func limitsRead(t *testing.T, header, value, columns string) string {
	text := "name,currency,balance," + header + "\nann:eur,EUR,1.00," + value
	f, err := ReadAccounts(t.Context(), strings.NewReader(text), Options{Columns: strings.Fields(columns)})
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	got := fmt.Sprint(f.Problems.First)
	for a, err := range f.All() {
		if err != nil {
			t.Fatal(err)
		}
		got += fmt.Sprintf("credit %q, maximum %q", a.CreditLine.Number, a.MaxBalance.Number)
	}
	return got
}
