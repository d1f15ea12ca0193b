//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// TestCallersRaceOnOneLoan lets sixteen callers read a loan and repay 1 of it, through two client
// servers, from accounts on all clusters. Meanwhile the loan's cluster loses its leader.
func TestCallersRaceOnOneLoan(t *testing.T) {
	const callers, each = 16, 3
	b := newBank(t)
	fronts := []clientServer{b.startClientServer(b.Ports[0]), b.startClientServer(b.Ports[1])}
	fronts[0].requireOK(t, "PUT", "transfers/lend",
		fmt.Sprintf(`{"overdraw":true,"parts":[{"from":"%s","to":"@world","amount":"%d"}]}`, racedLoan, b.Topology.OpeningBalance+callers*each))

	read := make(chan int, callers*each) // the balance on which each committed repayment was based
	var all errgroup.Group
	for caller := range callers {
		payer := fmt.Sprint(10 + caller + 1000*(caller%3))
		all.Go(func() error {
			for n := range each {
				balance, err := fronts[caller%2].repayOne(fmt.Sprint("repay-", caller, "-", n), payer)
				if err != nil {
					return err
				}
				read <- balance
				if caller == 0 && n == 0 {
					leader, err := b.Leader(1, 0)
					if err != nil {
						return err
					}
					if err := b.Kill(leader); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
	require.NoError(t, all.Wait())
	close(read)

	// In one serial order, each repayment has seen the balance that the previous one left.
	var want, got []int
	for balance := range read {
		got = append(got, balance)
		want = append(want, -len(got))
	}
	require.ElementsMatch(t, want, got)
	require.Equal(t, "0", fronts[0].requireOK(t, "GET", "accounts/"+racedLoan, "").Balance)
}

// racedLoan is an account on the first cluster.
const racedLoan = "1"

// repayOne follows docs/guide/conditions.md. It returns the balance that the committed attempt has read.
func (s clientServer) repayOne(event, payer string) (int, error) {
	const maxAttempts = 2000
	for attempt := range maxAttempts {
		loan := s.insist("GET", "accounts/"+racedLoan, "")
		if loan.status != http.StatusOK {
			return 0, fmt.Errorf("read for %s: %s", event, loan.body)
		}
		answer := s.insist("PUT", fmt.Sprint("transfers/", event, ":", attempt), fmt.Sprintf(
			`{"parts":[{"from":%q,"to":%[2]q,"amount":"1"}],"conditions":[{"account":%[2]q,"min":%[3]q,"max":%[3]q}]}`, payer, racedLoan, loan.Balance))
		switch answer.outcome() {
		case "committed":
			return strconv.Atoi(loan.Balance)
		case "condition_failed", "timed_out":
		default:
			return 0, fmt.Errorf("%s: %s", event, answer.body)
		}
	}
	return 0, fmt.Errorf("%s was refused %d times", event, maxAttempts)
}
