package cli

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
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
)

// reversalBank runs commands against a bank that the cases of TestReverseFile share.
type reversalBank struct {
	*testing.T
	c backend
}

// want runs a line, and checks its exit code and that it prints some texts.
func (b reversalBank) want(code int, line string, texts ...string) {
	b.Helper()
	got, out := runLine(b.T, b.c, line)
	words := strings.Join(strings.Fields(out), " ")
	if got != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(words, text) }) {
		b.Fatalf("%s: exit %d, want %d and %q\n%s", line, got, code, texts, out)
	}
}

func (b reversalBank) open(names ...string) {
	b.Helper()
	for _, name := range names {
		b.want(exit.OK, "account open "+name+" --currency "+strings.ToUpper(name[len(name)-3:]))
	}
}

// has checks the balances of accounts, in minor units.
func (b reversalBank) has(balances map[string]string) {
	b.Helper()
	for name, want := range balances {
		found, err := b.c.FindAll(b.Context(), name)
		if err != nil {
			b.Fatal(err)
		}
		if got, err := b.c.Balance(b.Context(), found[0]); err != nil || got.Balance != want {
			b.Fatalf("%s has %s, want %s: %v", name, got.Balance, want, err)
		}
	}
}

func (b reversalBank) file(text string) string { return newFile(b.T, "pay.csv", text) }

// unfinished reports every transfer of 7 units as unfinished.
type unfinished struct{ backend }

func (u unfinished) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	known, err := u.backend.LookUp(ctx, ts)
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
	backend
	then func(client.Result, error) (client.Result, error)
}

func (a afterRefund) Refund(ctx context.Context, q client.Refund) (client.Result, error) {
	return a.then(a.backend.Refund(ctx, q))
}

func TestReverseFile(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	c, _ := twoClusters(t)
	for name, run := range map[string]func(reversalBank){
		"spent and refunded": reverseSpent, "chain": reverseChain, "edited file": reverseEdited, "ids": reverseByIDs,
		"at the same time": reverseConcurrently, "faults": reverseWithFaults, "usage": reverseUsage,
	} {
		t.Run(name, func(t *testing.T) { run(reversalBank{t, c}) })
	}
}

func TestReversalKeepsItsKeyAfterARestore(t *testing.T) {
	g := newGeneration(t)
	file := newFile(t, "pay.csv", "1,2,3\n")
	g.run(exit.OK, "", "file-transfer", file)
	backups := g.backUp()
	var keys []client.ID
	for range 2 {
		restored := g.restore(backups, "payments and erasures")
		restored.run(exit.OK, "reversed", "reverse", "--file", file)
		page, err := restored.c.Events(t.Context(), "")
		g.must(err)
		for _, e := range page.Events {
			if !e.RefundOf.IsZero() {
				keys = append(keys, e.ID)
			}
		}
	}
	if len(keys) != 2 || keys[0] != keys[1] {
		t.Errorf("the reversals have the keys %v, want the same one twice", keys)
	}
}

func reverseSpent(b reversalBank) {
	b.open("firm:eur", "ann:eur", "bob:eur", "cy:usd")
	b.want(exit.OK, "transfer @world firm:eur 100")
	file := newFile(b.T, "wages.csv", "from,to,amount,id\nfirm:eur,ann:eur,30,w1\nfirm:eur,bob:eur,20,w2\nfirm:eur,bob:eur,900,w3\n"+
		"firm:eur,nobody:eur,1,w4\n@world,cy:usd,5,w5\n") + " --global-ids"
	b.want(exit.OK, "file-transfer "+file)
	b.want(exit.OK, "refund w1 10")
	b.want(exit.OK, "transfer bob:eur @world 15")
	b.want(exit.OK, "reverse --dry-run -o table --file "+file, "2 firm:eur ann:eur 20.00 EUR to_reverse",
		"to reverse: 40.00 EUR in 2 lines", "to reverse: 5.00 USD in 1 line", "refused in this batch: 2 lines")
	b.has(map[string]string{"firm:eur": "6000", "cy:usd": "500"})
	b.want(exit.Refused, "reverse -o table --reference oops --file "+file, "3 firm:eur bob:eur 20.00 EUR insufficient_funds", "bob:eur has 5.00 EUR available",
		"reversed: 20.00 EUR in 1 line reversed: 5.00 USD in 1 line not reversed: 20.00 EUR in 1 line", "--batch wages.csv --global-ids --reference oops")
	b.want(exit.OK, "history ann:eur", "oops")
	b.want(exit.Refused, "reverse -o json --file "+file, `"not_reversed":{"lines":1,"totals":[{"currency":"EUR","lines":1,"amount":"2000"}]}`,
		`"already_reversed":2,"refused":2,"not_sent":0`, `"not_reversed_lines":[{"line":3,"line_id":"w2"`)
	b.want(exit.Refused, "reverse -o jsonl --file "+file, `available, 20.00 EUR requested"} {"batch"`)
	b.want(exit.OK, "transfer @world bob:eur 15")
	b.want(exit.OK, "reverse --file "+file, "reversed: 20.00 EUR in 1 line")
	b.want(exit.OK, "transfer @world ann:eur 50")
	b.want(exit.OK, "reverse --file "+file, "already reversed: 3 lines")
	b.has(map[string]string{"firm:eur": "10000", "ann:eur": "5000", "bob:eur": "0", "cy:usd": "0"})
}

func reverseChain(b reversalBank) {
	b.open("a:eur", "b:eur", "c:eur", "d:eur")
	lines := []string{"@world,a:eur,9,1\n", "a:eur,b:eur,9,2\n", "b:eur,c:eur,9,3\n", "c:eur,d:eur,9,4\n"}
	file := func() string { return b.file("from,to,amount,id\n" + strings.Join(lines, "")) }
	paid := file()
	slices.Reverse(lines) // a file with ids may be sorted between runs
	for batch, reversed := range map[string]string{"chain": paid, "sorted": file()} {
		b.want(exit.OK, "file-transfer "+paid+" --batch "+batch)
		b.want(exit.OK, "reverse --file "+reversed+" --batch "+batch, "reversed: 36.00 EUR in 4 lines")
		b.has(map[string]string{"a:eur": "0", "b:eur": "0", "c:eur": "0", "d:eur": "0"})
	}
	// The later line can be reversed only with the money that the earlier one returns.
	b.want(exit.OK, "transfer @world b:eur 9")
	paid = b.file("b:eur,c:eur,9\n@world,b:eur,9\n")
	b.want(exit.OK, "file-transfer --batch late "+paid)
	b.want(exit.OK, "transfer b:eur @world 9")
	b.want(exit.OK, "reverse --batch late --file "+paid, "reversed: 18.00 EUR in 2 lines")
	b.has(map[string]string{"b:eur": "0", "c:eur": "0"})
}

func reverseEdited(b reversalBank) {
	b.want(exit.OK, "file-transfer "+b.file("1,11,1\n2,12,2\n3,13,3\n"))
	edited, longer, shorter := b.file("1,11,1\n2,12,5\n3,13,3\n"), b.file("1,11,1\n2,12,2\n3,13,3\n4,14,4\n"), b.file("1,11,1\n")
	for _, file := range []string{edited, longer, shorter} {
		b.want(exit.Usage, "reverse --file "+file, "may have been paid under another batch name; nothing was reversed")
	}
	b.want(exit.Usage, "reverse --batch other --file "+longer, "batch other paid no line")
	b.want(exit.Usage, "reverse --batch pay.csv --file "+b.file("1,11,9\n"), "paid no line", "was 1 -> 11: 1, committed")
	b.has(map[string]string{"11": "11"})
	b.want(exit.Refused, "reverse --batch pay.csv --file "+shorter, "2 payments of batch pay.csv not reversed")
	b.want(exit.Refused, "reverse --batch pay.csv -o table --file "+edited, "2 2 12 2", "differs the file now has 2 -> 12: 5")
	b.has(map[string]string{"11": "10", "12": "12", "13": "10"})
	b.want(exit.OK, "reverse --batch pay.csv --file "+longer, "has not sent 1 line", "not sent: 1 line")
	b.has(map[string]string{"12": "10", "14": "10"})
	b.want(exit.OK, "file-transfer --batch pay.csv "+longer) // the id of the last line is still unused
	b.has(map[string]string{"12": "10", "14": "14"})
}

func reverseByIDs(b reversalBank) {
	b.want(exit.OK, "transfer 5 15 1 --id inv-1")
	file := b.file("from,to,amount,id\n5,15,1,inv-1\n6,16,2,inv-2\n")
	b.want(exit.OK, "file-transfer --global-ids --batch invoices "+file)
	b.want(exit.Usage, "reverse --global-ids --batch typo --file "+file, "no record of a batch typo")
	b.want(exit.Usage, "reverse --batch invoices --file "+file, "was sent with --global-ids")
	b.want(exit.Refused, "reverse --global-ids --batch invoices --file "+file, "other_run")
	b.has(map[string]string{"15": "11", "16": "10"})

	// A batch that was started without the id column goes by position.
	b.want(exit.OK, "file-transfer --batch plain --columns ignore=id "+file)
	b.want(exit.OK, "reverse --batch plain --file "+file, "reversed: 3 in 2 lines")
	b.want(exit.OK, "file-transfer --batch payer --from 7 "+b.file("to,amount\n17,3\n"))
	b.want(exit.OK, "reverse --batch payer --from 7 --file "+b.file("to,amount\n17,3\n"))
	b.has(map[string]string{"15": "11", "16": "10", "17": "10"})

	own := b.file("@world,@fees,5\n")
	b.want(exit.OK, "file-transfer --batch own "+own)
	b.want(exit.OK, "reverse --batch own --file "+own, "reversed: 5 in 1 line")
}

func reverseConcurrently(b reversalBank) {
	const lines = 60
	b.open("x:eur", "y:eur")
	b.want(exit.OK, "transfer @world y:eur 1000") // enough to pay back twice
	file := b.file(strings.Repeat("@world,x:eur,1\n@world,y:eur,1\n", lines/2))
	b.want(exit.OK, "file-transfer --batch both "+file)
	var reversed atomic.Int64
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() {
			var v report.FileReversal
			code, out, errs := runFake(staysOpen{b.c}, "", nil, "reverse", "--file", file, "--batch", "both", "-o", "json")
			assert.NoError(b.T, json.Unmarshal([]byte(out), &v), out)
			assert.Equal(b.T, exit.OK, code, errs)
			assert.Equal(b.T, lines, v.Reversed.Lines+v.AlreadyReversed, out)
			reversed.Add(int64(v.Reversed.Lines))
		})
	}
	wg.Wait()

	// Each line is reported as reversed by exactly one of the commands.
	require.Equal(b.T, int64(lines), reversed.Load())
	b.has(map[string]string{"x:eur": "0", "y:eur": "100000"})
}

func reverseWithFaults(b reversalBank) {
	file := b.file("8,18,1\n9,19,7\n8,18,2\n8,18,3\n")
	line := fmt.Sprintf("reverse --batch faults --concurrency 1 --file %s", file)
	b.want(exit.OK, "file-transfer --batch faults "+file)

	ctx, interrupt := context.WithCancel(b.Context())
	defer interrupt()
	var out bytes.Buffer
	a := newApp(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.connect = func(clienthook.Hook, client.Options) (backend, error) {
		return staysOpen{afterRefund{unfinished{b.c}, func(r client.Result, err error) (client.Result, error) {
			interrupt()
			return r, err
		}}}, nil
	}
	if code := Run(ctx, a, strings.Fields(line)); code != exit.Interrupted || !strings.Contains(out.String(), "2 lines left to reverse") {
		b.Fatalf("exit %d\n%s", code, &out)
	}
	b.has(map[string]string{"18": "13"})

	lost := afterRefund{unfinished{b.c}, func(r client.Result, _ error) (client.Result, error) {
		r.Outcome = client.Unknown
		return r, r.Err()
	}}
	reversalBank{b.T, lost}.want(exit.Unknown, line, "in_doubt", "3 outcomes unknown")
	b.has(map[string]string{"18": "10", "19": "17"})
	b.want(exit.OK, line, "reversed: 7 in 1 line", "already reversed: 3 lines")
	b.has(map[string]string{"18": "10", "19": "10"})
}

func reverseUsage(b reversalBank) {
	b.want(exit.Usage, "reverse", "missing PAYMENT")
	b.want(exit.Usage, "reverse order --dry-run", "--dry-run can be used only with --file")
	b.want(exit.Usage, "reverse order --file pay.csv", "not both")
	b.want(exit.Usage, "reverse --file pay.csv --id undo", "--id cannot be used")
	b.want(exit.Usage, "reverse --file -", "no file name to identify its run")
	b.want(exit.Usage, "reverse --file "+b.file("# empty\n"), "has no transfers")
	b.want(exit.Usage, "reverse --file "+b.file("1,2,3\n1,2,x\n"), "pay.csv:2:")
}
