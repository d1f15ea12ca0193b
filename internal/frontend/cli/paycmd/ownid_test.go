package paycmd_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/output"
	"raftbank/lab/fixtures/clitest"
)

// TestCommandsShowTheUsersID also checks that each answer fits a terminal of 80 columns.
func TestCommandsShowTheUsersID(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.MustRun(t, c, "account", "open", "customer-4711:eur", "--currency", "EUR", "--credit-line", "5000")
	clitest.MustRun(t, c, "account", "open", "marketplace:eur", "--currency", "EUR")
	for _, x := range []struct{ line, want string }{
		{"transfer customer-4711:eur marketplace:eur 1250 + marketplace:eur @fees 0.25 --id order-4711:9", "order-4711:9"},
		{"hold customer-4711:eur marketplace:eur 1250 --until 2099-01-01 --id booking-7", "booking-7"},
		{"resolve order-4711:9", "order-4711:9"},
		{"resolve order-4711:9 -o json", `"sent_id":"order-4711:9"`},
		{"resolve order-4711:9 -o csv", ",order-4711:9,\n"},
		{"get-transfer order-4711:9", "order-4711:9"},
		{"resolve order-0000", "no cluster knows transfer order-0000: "},
		{"get-transfer order-0000", "raftbank cancel order-0000"},
		{"balance order-4711:9", "raftbank get-transfer order-4711:9"},
		{"history booking-7", "raftbank hold show booking-7"},
		{"account show marketplace:usd", "raftbank account list --owner marketplace"},
	} {
		_, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, append([]string{"-o", "table"}, strings.Fields(x.line)...)...)
		if !strings.Contains(out+errs, x.want) || strings.Contains(errs, "account open") {
			t.Errorf("%s: want %q:\n%s%s", x.line, x.want, out, errs)
		}
		for line := range strings.Lines(out) {
			if !strings.Contains(x.line, "-o ") && output.TextWidth(strings.TrimSuffix(line, "\n")) > output.DefaultWidth {
				t.Errorf("%s: a line is wider than the terminal:\n%s", x.line, out)
			}
		}
	}
}
