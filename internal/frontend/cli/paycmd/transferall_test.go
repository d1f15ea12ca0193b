package paycmd_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

func TestTransferAll(t *testing.T) {
	skip.Slow(t)
	c, topology := clitest.TwoClusters(t)
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"transfer 1 2 all --id a -o table", exit.OK, "COMMITTED 1 -> 2: 10"},
		{"transfer 3 1 4", exit.OK, ""},
		{"transfer 1 2 all --id a -o table", exit.OK, "moved 10"},
		{"transfer 1 2 all --id a -o json", exit.OK, `"amount":"10","kind":"intra"`},
		{"transfer 1 3 all --id a", exit.Refused, "id_conflict"},
		{"transfer 1 2 10 --id a", exit.Refused, "id_conflict"},

		// Holds stay, the credit line is not used, and an acknowledged credit counts.
		{"account set 4 --credit-line 100", exit.OK, ""},
		{"hold 4 5 3 --until 2099-01-01", exit.OK, ""},
		{"transfer 12 4 5", exit.OK, ""},
		{"transfer 4 13 ALL --id 01J9ZQ6X3K4M8N2P5R7T9V1W3Y -o json", exit.OK, `"amount":"12","kind":"cross"`},
		{"transfer 3 4 1", exit.OK, ""},
		{"transfer 4 13 all --id 01J9ZQ6X3K4M8N2P5R7T9V1W3Y --reference other -o json", exit.OK, `"amount":"12","kind":"cross"`},
		{"resolve 01J9ZQ6X3K4M8N2P5R7T9V1W3Y -o table", exit.OK, "moved 12"},
		{"transfer 4 5 20", exit.OK, ""},
		{"transfer 4 13 all --id c -o table", exit.Refused, "4 -> 13: all"},
		{"get-transfer c -o table", exit.OK, "ABORTED 4 -> 13: all"},
		{"get-transfer c -o plain", exit.OK, "cross 4 13 all aborted"},
		{"get-transfer c -o json", exit.OK, `"amount":"all"`},
		{"transfer @world 4 50", exit.OK, ""},
		{"transfer 4 13 all --id c", exit.Refused, "nothing available"},

		// A refusal by the payee is permanent too, and releases the payer's reserved money.
		{"account set 14 --state frozen", exit.OK, ""},
		{"transfer 6 14 all --id d", exit.Refused, "account 14 does not allow credits"},
		{"account set 14 --state open", exit.OK, ""},
		{"transfer 6 14 all --id d", exit.Refused, "account 14 does not allow credits"},
		{"transfer (6,@world,all) -o table", exit.OK, "6 -> @world: 10"},

		{"transfer 7 7 all", exit.Refused, "cannot pay itself"},
		{"transfer @world 7 all", exit.Usage, "has no limit"},
		{"transfer 7 8 all + 8 @fees 1", exit.Usage, "further parts"},
		{"transfer 7 8 1 + 8 @fees all", exit.Usage, "further parts"},
		{"hold 7 8 all --for 1h", exit.Usage, "invalid amount"},
		{"file-transfer " + clitest.NewFile(t, "all.csv", "7,8,all\n7,8,1\n"), exit.Usage, `invalid amount "all"`},
	} {
		code, text := clitest.RunLine(t, c, step.line)
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(text), " "), step.want) {
			t.Errorf("%s: exit %d, want %d and %q\n%s", step.line, code, step.code, step.want, text)
		}
	}

	// Several clients retry one request while the payer keeps receiving money.
	request := client.Transfer{ID: client.NewID(), From: 9, To: 19, All: true}
	amounts := make([]client.Amount, 4)
	var wg sync.WaitGroup
	for i := range amounts {
		own := clitest.OpenBank(t, topology)
		wg.Go(func() {
			_, credit := own.Transfer(t.Context(), client.Transfer{From: 20, To: 9, Amount: client.Units(1)})
			results, err := own.TransferBatch(t.Context(), []client.Transfer{request})
			if err = errors.Join(credit, err); err != nil {
				t.Error(err)
				return
			}
			amounts[i] = results[0].Transfer.Amount
		})
	}
	wg.Wait()
	known, err := c.LookUp(t.Context(), []client.Transfer{request})
	if err != nil || known[0].Result.Outcome != client.Committed {
		t.Fatalf("look-up: %+v, %v; want a committed transfer", known, err)
	}
	moved := known[0].Result.Transfer.Amount
	for _, amount := range amounts {
		if amount != moved || moved.Lo < 11 {
			t.Errorf("the clients got %v, and %s moved; want one amount of at least 11", amounts, moved)
		}
	}
	if b, err := c.Balance(t.Context(), 19); err != nil || b.Balance != fmt.Sprint(10+moved.Lo) {
		t.Errorf("the payee has %s after a transfer of %s: %v; want a balance of %d", b.Balance, moved, err, 10+moved.Lo)
	}
}
