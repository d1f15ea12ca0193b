package paycmd_test

import (
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestRefund(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	_, topology := clitest.TwoClusters(t)
	// Without the id check, one id can name two payments, as it could in earlier releases.
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: topology}, client.Options{SkipIDCheck: true})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	order, _ := client.TransferID("order")
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"account open alice:eur --currency EUR", exit.OK, ""},
		{"account open shop:eur --currency EUR", exit.OK, ""},
		{"transfer @world alice:eur 100", exit.OK, ""},
		{"transfer alice:eur shop:eur 50 + shop:eur @fees 1.45 --id order", exit.OK, ""},

		{"refund order 12.50 --id r1 --reference damaged -o table", exit.OK, "shop:eur -> alice:eur: 12.50 EUR"},
		{"refund order 12.50 --id r1 --reference damaged -o table", exit.OK, "this request moved no money"},
		{"refund order 12.50 --id r1 -o json", exit.OK, `"refund_of":"` + order.String()},
		{"refund order 12.00 --id r1", exit.Refused, "refund of another amount"},
		{"refund order 40 --id r2 -o table", exit.Refused, "the payment has 37.50 EUR left to refund, 40.00 EUR requested"},
		{"refund order 40 --id r2 -o json", exit.Refused, `"refundable":"3750"`},
		{"refund order 7.50 0", exit.OK, "7.50"},
		{"get-transfer order -o table", exit.OK, "refund r1 of 12.50 EUR, 0.36 EUR at"},
		{"get-transfer order -o table", exit.OK, "left to refund: 30.00 EUR, 1.09 EUR"},
		{"get-transfer order -o plain", exit.OK, "@fees shop:eur 0.36 committed"},
		{"get-transfer order -o json", exit.OK, `"refundable":["3000","109"]`},
		{"get-transfer r1 -o table", exit.OK, "refund of " + order.String()},
		{"history alice:eur -o table", exit.OK, "refund damaged r1"},
		{"history alice:eur -o csv", exit.OK, order.String()},
		{"reverse order --id undo -o table", exit.OK, "@fees -> shop:eur: 1.09 EUR"},
		{"reverse order --id undo -o table", exit.OK, "shop:eur -> alice:eur: 30.00 EUR"},
		{"reverse order -o table", exit.Refused, "already been refunded in full"},
		{"balance alice:eur", exit.OK, "100.00"},

		{"transfer @world shop:eur 5 + alice:eur shop:eur 95 --id coupon", exit.OK, ""},
		{"refund coupon 5 --id r3 -o table", exit.Refused, "--total"},
		{"refund coupon 5 --id r3 -o json", exit.Refused, `"reason":"amount_ambiguous"`},
		{"refund coupon 10 --total --id r3 -o table", exit.OK, "shop:eur -> alice:eur: 9.50 EUR"},
		{"refund coupon 91 --total -o table", exit.Refused, "90.00 EUR left to refund, 91.00 EUR requested"},
		{"refund coupon 1 1 --total", exit.Usage, "takes one amount"},

		{"reverse r1", exit.Refused, "a refund cannot be refunded"},
		{"refund later 1 --id early", exit.Refused, "no committed payment"},
		{"transfer 1 11 5 --id later", exit.OK, ""},
		{"refund later 1 --id early", exit.Refused, "no_payment"},
		{"refund later 0", exit.Usage, "must be positive"},
		{"refund later 1.5", exit.Usage, "no decimal places"},
		{"refund later 1 1", exit.Usage, "number of amounts"},
		{"refund later", exit.Usage, "missing AMT"},

		{"transfer 2 3 1 --id twice", exit.OK, ""},
		{"transfer 12 13 2 --id twice", exit.OK, ""},
		{"reverse twice --from 12 -o table", exit.OK, "13 -> 12: 2"},
	} {
		code, text := clitest.RunLine(t, c, step.line)
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(text), " "), step.want) {
			t.Errorf("%s: exit %d, want %d and %q\n%s", step.line, code, step.code, step.want, text)
		}
	}
}
