package filecmd_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/clitest"
)

// unfinished reports every transfer of 7 units as unfinished.
type unfinished struct{ app.Backend }

func (u unfinished) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	known, err := u.Backend.LookUp(ctx, ts)
	for i := range known {
		for _, r := range []*client.Result{&known[i].Result, known[i].Other} {
			if r != nil && r.Transfer.Amount.String() == "7" {
				r.Outcome = ""
			}
		}
	}
	return known, err
}

// afterRefund calls a function after each refund, which may change the outcome.
type afterRefund struct {
	app.Backend
	then func(client.Result, error) (client.Result, error)
}

func (a afterRefund) Refund(ctx context.Context, q client.Refund) (client.Result, error) {
	return a.then(a.Backend.Refund(ctx, q))
}

func TestReverseFile(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	c, _ := clitest.TwoClusters(t)
	for name, run := range map[string]func(clitest.Teller){
		"spent and refunded": reverseSpent, "chain": reverseChain, "edited file": reverseEdited, "ids": reverseByIDs,
		"at the same time": reverseConcurrently, "faults": reverseWithFaults, "usage": reverseUsage,
	} {
		t.Run(name, func(t *testing.T) { run(clitest.Teller{T: t, Bank: c}) })
	}
}

func reverseSpent(b clitest.Teller) {
	b.Open("firm:eur", "ann:eur", "bob:eur", "cy:usd")
	b.Want(exit.OK, "transfer @world firm:eur 100")
	file := clitest.NewFile(b.T, "wages.csv", "from,to,amount,id\nfirm:eur,ann:eur,30,w1\nfirm:eur,bob:eur,20,w2\nfirm:eur,bob:eur,900,w3\n"+
		"firm:eur,nobody:eur,1,w4\n@world,cy:usd,5,w5\n") + " --global-ids"
	b.Want(exit.Refused, "file-transfer "+file)
	b.Want(exit.OK, "refund w1 10")
	b.Want(exit.OK, "transfer bob:eur @world 15")
	b.Want(exit.OK, "reverse --dry-run -o table --file "+file, "2 firm:eur ann:eur 20.00 EUR to_reverse",
		"to reverse: 40.00 EUR in 2 lines", "to reverse: 5.00 USD in 1 line", "refused in this batch: 2 lines")
	b.Has(map[string]string{"firm:eur": "6000", "cy:usd": "500"})
	b.Want(exit.Refused, "reverse -o table --reference oops --file "+file, "3 firm:eur bob:eur 20.00 EUR insufficient_funds", "bob:eur has 5.00 EUR available",
		"reversed: 20.00 EUR in 1 line reversed: 5.00 USD in 1 line not reversed: 20.00 EUR in 1 line", "--batch wages.csv --global-ids --reference oops")
	b.Want(exit.OK, "history ann:eur", "oops")
	b.Want(exit.Refused, "reverse -o json --file "+file, `"not_reversed":{"lines":1,"totals":[{"currency":"EUR","lines":1,"amount":"2000"}]}`,
		`"already_reversed":2,"refused":2,"not_sent":0`, `"not_reversed_lines":[{"line":3,"line_id":"w2"`)
	b.Want(exit.Refused, "reverse -o jsonl --file "+file, `available, 20.00 EUR requested"} {"batch"`)
	b.Want(exit.OK, "transfer @world bob:eur 15")
	b.Want(exit.OK, "reverse --file "+file, "reversed: 20.00 EUR in 1 line")
	b.Want(exit.OK, "transfer @world ann:eur 50")
	b.Want(exit.OK, "reverse --file "+file, "already reversed: 3 lines")
	b.Has(map[string]string{"firm:eur": "10000", "ann:eur": "5000", "bob:eur": "0", "cy:usd": "0"})
}

func reverseChain(b clitest.Teller) {
	b.Open("a:eur", "b:eur", "c:eur", "d:eur")
	lines := []string{"@world,a:eur,9,1\n", "a:eur,b:eur,9,2\n", "b:eur,c:eur,9,3\n", "c:eur,d:eur,9,4\n"}
	file := func() string { return b.File("from,to,amount,id\n" + strings.Join(lines, "")) }
	paid := file()
	slices.Reverse(lines) // a file with ids may be sorted between runs
	for batch, reversed := range map[string]string{"chain": paid, "sorted": file()} {
		b.Want(exit.OK, "file-transfer "+paid+" --again --batch "+batch)
		b.Want(exit.OK, "reverse --file "+reversed+" --batch "+batch, "reversed: 36.00 EUR in 4 lines")
		b.Has(map[string]string{"a:eur": "0", "b:eur": "0", "c:eur": "0", "d:eur": "0"})
	}
	// The later line can be reversed only with the money that the earlier one returns.
	b.Want(exit.OK, "transfer @world b:eur 9")
	paid = b.File("b:eur,c:eur,9\n@world,b:eur,9\n")
	b.Want(exit.OK, "file-transfer --batch late "+paid)
	b.Want(exit.OK, "transfer b:eur @world 9")
	b.Want(exit.OK, "reverse --batch late --file "+paid, "reversed: 18.00 EUR in 2 lines")
	b.Has(map[string]string{"b:eur": "0", "c:eur": "0"})
}

func reverseEdited(b clitest.Teller) {
	b.Want(exit.OK, "file-transfer "+b.File("1,11,1\n2,12,2\n3,13,3\n"))
	edited, longer, shorter := b.File("1,11,1\n2,12,5\n3,13,3\n"), b.File("1,11,1\n2,12,2\n3,13,3\n4,14,4\n"), b.File("1,11,1\n")
	for _, file := range []string{edited, longer, shorter} {
		b.Want(exit.Usage, "reverse --file "+file, "may have been paid under another batch name; nothing was reversed")
	}
	b.Want(exit.Usage, "reverse --batch other --file "+longer, "batch other paid no line")
	b.Want(exit.Usage, "reverse --batch pay.csv --file "+b.File("1,11,9\n"), "paid no line", "was 1 -> 11: 1, committed")
	b.Has(map[string]string{"11": "11"})
	b.Want(exit.Refused, "reverse --batch pay.csv --file "+shorter, "2 payments of batch pay.csv not reversed")
	b.Want(exit.Refused, "reverse --batch pay.csv -o table --file "+edited, "2 2 12 2", "differs the file now has 2 -> 12: 5")
	b.Has(map[string]string{"11": "10", "12": "12", "13": "10"})
	b.Want(exit.OK, "reverse --batch pay.csv --file "+longer, "has not sent 1 line", "not sent: 1 line")
	b.Has(map[string]string{"12": "10", "14": "10"})

	// The batch does not go on once it is undone.
	b.Want(exit.Usage, "file-transfer --batch pay.csv "+longer, "was reversed with its file")
	b.Has(map[string]string{"12": "10", "14": "10"})
}

func reverseByIDs(b clitest.Teller) {
	b.Want(exit.OK, "transfer 5 15 1 --id inv-1")
	file := b.File("from,to,amount,id\n5,15,1,inv-1\n6,16,2,inv-2\n")
	b.Want(exit.OK, "file-transfer --global-ids --batch invoices "+file)
	b.Want(exit.Usage, "reverse --global-ids --batch typo --file "+file, "no record of a batch typo")
	b.Want(exit.Usage, "reverse --batch invoices --file "+file, "was sent with --global-ids")
	b.Want(exit.Refused, "reverse --global-ids --batch invoices --file "+file, "other_run")
	b.Has(map[string]string{"15": "11", "16": "10"})

	// A batch that was started without the id column goes by position.
	b.Want(exit.OK, "file-transfer --batch plain --again --columns ignore=id "+file)
	b.Want(exit.OK, "reverse --batch plain --file "+file, "reversed: 3 in 2 lines")
	b.Want(exit.OK, "file-transfer --batch payer --from 7 "+b.File("to,amount\n17,3\n"))
	b.Want(exit.OK, "reverse --batch payer --from 7 --file "+b.File("to,amount\n17,3\n"))
	b.Has(map[string]string{"15": "11", "16": "10", "17": "10"})

	own := b.File("@world,@fees,5\n")
	b.Want(exit.OK, "file-transfer --batch own "+own)
	b.Want(exit.OK, "reverse --batch own --file "+own, "reversed: 5 in 1 line")
}

func reverseConcurrently(b clitest.Teller) {
	const lines = 60
	b.Open("x:eur", "y:eur")
	b.Want(exit.OK, "transfer @world y:eur 1000") // enough to pay back twice
	file := b.File(strings.Repeat("@world,x:eur,1\n@world,y:eur,1\n", lines/2))
	b.Want(exit.OK, "file-transfer --batch both "+file)
	var reversed atomic.Int64
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			var v report.FileReversal
			code, out, errs := clitest.Run(clitest.StaysOpen{Backend: b.Bank}, "", nil, "reverse", "--file", file, "--batch", "both", "-o", "json")
			assert.NoError(b.T, json.Unmarshal([]byte(out), &v), out)
			assert.Equal(b.T, exit.OK, code, errs)
			assert.Equal(b.T, lines, v.Reversed.Lines+v.AlreadyReversed, out)
			reversed.Add(int64(v.Reversed.Lines))
		})
	}
	wg.Wait()

	// Each line is reported as reversed by exactly one of the commands.
	require.Equal(b.T, int64(lines), reversed.Load())
	b.Has(map[string]string{"x:eur": "0", "y:eur": "100000"})
}

func reverseWithFaults(b clitest.Teller) {
	file := b.File("8,18,1\n9,19,7\n8,18,2\n8,18,3\n")
	line := fmt.Sprintf("reverse --batch faults --concurrency 1 --file %s", file)
	b.Want(exit.OK, "file-transfer --batch faults "+file)

	ctx, interrupt := context.WithCancel(b.Context())
	defer interrupt()
	var out bytes.Buffer
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
		return clitest.StaysOpen{Backend: afterRefund{unfinished{b.Bank}, func(r client.Result, err error) (client.Result, error) {
			interrupt()
			return r, err
		}}}, nil
	}
	if code := cli.Run(ctx, a, strings.Fields(line)); code != exit.Interrupted || !strings.Contains(out.String(), "2 lines left to reverse") {
		b.Fatalf("exit %d\n%s", code, &out)
	}
	b.Has(map[string]string{"18": "13"})

	lost := afterRefund{unfinished{b.Bank}, func(r client.Result, _ error) (client.Result, error) {
		r.Outcome = client.Unknown
		return r, r.Err()
	}}
	clitest.Teller{T: b.T, Bank: lost}.Want(exit.Unknown, line, "in_doubt", "3 outcomes unknown")
	b.Has(map[string]string{"18": "10", "19": "17"})
	b.Want(exit.OK, line, "reversed: 7 in 1 line", "already reversed: 3 lines")
	b.Has(map[string]string{"18": "10", "19": "10"})
}

func reverseUsage(b clitest.Teller) {
	b.Want(exit.Usage, "reverse", "missing PAYMENT")
	b.Want(exit.Usage, "reverse order --dry-run", "--dry-run can be used only with --file")
	b.Want(exit.Usage, "reverse order --file pay.csv", "not both")
	b.Want(exit.Usage, "reverse --file pay.csv --id undo", "--id cannot be used")
	b.Want(exit.Usage, "reverse --file -", "no file name to identify its run")
	b.Want(exit.Usage, "reverse --file "+b.File("# empty\n"), "has no transfers")
	b.Want(exit.Usage, "reverse --file "+b.File("1,2,3\n1,2,x\n"), "pay.csv:2:")
}
