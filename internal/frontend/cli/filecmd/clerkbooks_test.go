package filecmd_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// A line has one of two amounts, so the sum that an account has received shows each payment.
const (
	usualCents  = 1_00
	raisedCents = 100_00
)

// wage is a line of a file. It is the same line for as long as it has the same employee.
type wage struct {
	employee int
	bank     string // which of the employee's two accounts is paid
	cents    int
}

func (w wage) payee() string { return fmt.Sprintf("e%d%s:eur", w.employee, w.bank) }
func (w wage) account() wage { return wage{employee: w.employee, bank: w.bank} }

// payment is a line that a batch has paid.
type payment struct {
	wage
	batch string
}

// clerkRun is a command while it runs.
type clerkRun struct {
	command
	lines []wage // of its file
	moved bool   // it has paid or refunded something
}

// Events that the test counts.
const (
	paidByRetry       = "lines paid with --retry"
	paidTwiceAsStated = "lines paid twice, as stated"
	paidBack          = "lines paid back"
	finishedBatch     = "runs that exited with 0"
)

// books has the payments as the ledger shows them, and checks these properties:
//
//   - Whenever a batch pays, all its payments are lines of the file that it runs. With ids, lines may
//     also have been removed.
//   - No line is paid twice, except by a batch whose advice stated at least that sum.
//   - After exit code 0, every line of the file is paid, or every line that is undone is paid back.
//   - After exit code 2, no money has moved.
//   - An undo takes back only payments that are lines of its file.
type books struct {
	bank     *clitest.MemBank
	accounts map[wage]client.Account
	hasIDs   bool
	seen     map[string]int

	payments   []payment              // that have not been paid back
	agreed     map[string][]int       // by batch, the employees whom it may pay once more
	versions   map[string][][]wage    // by batch, the files from which it has paid
	replacedBy map[string][]*clerkRun // by batch, the later runs of other batches with --again
	byHand     []int                  // employees whose payments were reversed singly, and are corrected by hand
}

func newBooks(seen map[string]int) *books {
	return &books{accounts: map[wage]client.Account{}, seen: seen, agreed: map[string][]int{},
		versions: map[string][][]wage{}, replacedBy: map[string][]*clerkRun{}}
}

func (b *books) paymentsTo(employee int) []payment {
	return slices.DeleteFunc(slices.Clone(b.payments), func(p payment) bool { return p.employee != employee })
}

func (b *books) isPaid(w wage) bool {
	return slices.ContainsFunc(b.payments, func(p payment) bool { return p.wage == w })
}

// revivesBatch reports whether a run goes back to a batch that --again has replaced, in a way that the
// program does not stop: with --again, or with a file that is both renamed and edited. Neither batch
// can see the other's payments, so both may then pay a line.
func (b *books) revivesBatch(r *clerkRun) bool {
	return r.args[0] == "file-transfer" && slices.ContainsFunc(b.replacedBy[r.batch()], func(later *clerkRun) bool {
		return r.has("--again") || r.file() != later.file() && !slices.Equal(r.lines, later.lines)
	})
}

// isDistantCopy reports whether a run begins a batch without ids that has less than half of the lines
// of another. The program cannot detect that either.
func (b *books) isDistantCopy(r *clerkRun) bool {
	if b.hasIDs || r.args[0] != "file-transfer" || r.has("--again") || len(b.versions[r.batch()]) > 0 {
		return false
	}
	for _, versions := range b.versions {
		for _, version := range versions {
			lost := slices.DeleteFunc(slices.Clone(version), func(w wage) bool { return slices.Contains(r.lines, w) })
			if 2*len(lost) > len(version) {
				return true
			}
		}
	}
	return false
}

// begin notes whom the clerk has agreed to pay twice, as far as the stated sum goes.
func (b *books) begin(t *rapid.T, r *clerkRun) {
	b.seen["commands"]++
	if _, isKnown := b.replacedBy[r.batch()]; !isKnown {
		b.replacedBy[r.batch()] = nil
	}
	if !r.has("--again") {
		return
	}
	for batch := range b.replacedBy {
		if batch != r.batch() {
			b.replacedBy[batch] = append(b.replacedBy[batch], r)
		}
	}
	var employees []int
	twice := 0
	for _, w := range r.lines {
		for _, p := range b.paymentsTo(w.employee) {
			if p.batch != r.batch() {
				employees = append(employees, w.employee)
				twice += min(w.cents, p.cents)
				break
			}
		}
	}
	if r.stated >= twice {
		b.agreed[r.batch()] = employees
	} else {
		t.Logf("the advice stated %d cents, but %d are paid", r.stated, twice)
	}
}

// record finds the money that a run has moved since the last call.
func (b *books) record(t *rapid.T, r *clerkRun) {
	<-time.After(time.Second) // on the bubble's clock, for the outcomes that are still on their way
	synctest.Wait()
	for employee := 1; employee <= b.lastEmployee(); employee++ {
		for _, bank := range []string{"a", "b"} {
			balance := b.balance(t, wage{employee: employee, bank: bank})
			b.reconcile(t, r, wage{employee, bank, raisedCents}, balance/raisedCents)
			b.reconcile(t, r, wage{employee, bank, usualCents}, balance%raisedCents/usualCents)
		}
	}
}

func (b *books) lastEmployee() (last int) {
	for account := range b.accounts {
		last = max(last, account.employee)
	}
	return last
}

// balance is a strong read, so it includes a transfer for which every cluster has voted.
func (b *books) balance(t *rapid.T, account wage) int {
	number, exists := b.accounts[account]
	if !exists {
		return 0
	}
	cents, err := strconv.Atoi(b.bank.BalanceOf(t, number))
	require.NoError(t, err)
	return cents
}

// reconcile makes the books have as many payments of a line as the ledger has.
func (b *books) reconcile(t *rapid.T, r *clerkRun, w wage, inLedger int) {
	inBooks := len(slices.DeleteFunc(slices.Clone(b.payments), func(p payment) bool { return p.wage != w }))
	for range inLedger - inBooks {
		b.add(t, r, w)
	}
	for range inBooks - inLedger {
		b.remove(t, r, w)
	}
}

func (b *books) add(t *rapid.T, r *clerkRun, w wage) {
	t.Logf("batch %s has paid %v", r.batch(), w)
	r.moved = true
	b.seen["lines paid"]++
	if r.has("--retry") {
		b.seen[paidByRetry]++
	}
	require.Equal(t, "file-transfer", r.args[0], "an undo has paid a line")
	if len(b.paymentsTo(w.employee)) > 0 {
		at := slices.Index(b.agreed[r.batch()], w.employee)
		require.NotEqual(t, -1, at, "employee %d is paid twice: %v, and now %v", w.employee, b.paymentsTo(w.employee), w)
		b.agreed[r.batch()] = slices.Delete(b.agreed[r.batch()], at, at+1)
		b.seen[paidTwiceAsStated]++
	}
	b.payments = append(b.payments, payment{w, r.batch()})
	b.versions[r.batch()] = append(b.versions[r.batch()], r.lines)

	for _, p := range b.payments {
		isListed := slices.ContainsFunc(r.lines, func(line wage) bool { return line.employee == p.employee })
		if p.batch == r.batch() && (isListed || !b.hasIDs) {
			require.Contains(t, r.lines, p.wage, "the file lacks a payment of its batch")
		}
	}
}

func (b *books) remove(t *rapid.T, r *clerkRun, w wage) {
	t.Logf("%v is paid back", w)
	r.moved = true
	b.seen[paidBack]++
	require.Equal(t, "reverse", r.args[0], "a run has taken money back")
	if r.has("--file") {
		require.Contains(t, r.lines, w, "an undo has taken back another payment")
	} else {
		b.byHand = append(b.byHand, w.employee)
	}
	at := slices.Index(b.payments, payment{w, r.batch()})
	if at < 0 {
		at = slices.IndexFunc(b.payments, func(p payment) bool { return p.wage == w })
	}
	b.payments = slices.Delete(b.payments, at, at+1)
}

// end checks what a run's exit code says.
func (b *books) end(t *rapid.T, r *clerkRun, code int) {
	b.seen[fmt.Sprintf("%s: exit code %d", r.args[0], code)]++
	if code == exit.Usage {
		require.False(t, r.moved, "a refused command has moved money")
	}
	if code != exit.OK || r.has("--dry-run") {
		return
	}
	b.seen[finishedBatch]++
	for _, w := range r.lines {
		switch {
		case slices.Contains(b.byHand, w.employee):
		case r.args[0] == "reverse":
			require.NotContains(t, b.payments, payment{w, r.batch()}, "exit code 0, but a line is not paid back")
		default:
			require.True(t, b.isPaid(w), "exit code 0, but %v is not paid", w)
		}
	}
}
