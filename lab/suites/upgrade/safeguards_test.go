//go:build upgrade && linux

package upgrade

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/lab/fixtures/process"
)

// payOut passes money through account 2, which may not pay. It takes a suffix for its id.
const payOut = "transfer 1 2 2 + 2 @world 2 -o json --id out-"

// TestSafeguardsWaitForTheUpgrade checks that the rules of format level 6 for frozen accounts and
// expired holds begin with upgrade finish, and do not change what was decided before.
func TestSafeguardsWaitForTheUpgrade(t *testing.T) {
	u := storedBank(t, "5-safeguards")
	spender := &lateSpender{upgrade: u, payer: 100}
	u.run(0, payOut+"unfinished")
	refused := spender.untilRefused()
	u.run(0, "upgrade finish", "The upgrade is finished")
	paid, err := spender.spend()
	u.must(err)

	checkAnswers := func() {
		u.run(0, payOut+"stored")
		u.run(0, payOut+"unfinished")
		for id, payer := range map[string]client.Account{"blocked": 100, refused.ID.String(): refused.From} {
			u.run(3, "resolve -o json "+id, `"reason":"insufficient_funds"`)
			u.run(0, fmt.Sprint("account show -o json ", payer), `"balance":"10"`)
		}
		u.run(3, payOut+"late", `"reason":"no_debits"`)
		u.run(0, fmt.Sprint("account show -o json ", paid.From), `"balance":"0"`)
	}
	checkAnswers()
	u.restoreFromBackup()
	checkAnswers()
}

// lateSpender pays money whose hold has expired while the first cluster stood still.
type lateSpender struct {
	*upgrade
	payer client.Account // the last one that was used
}

// spend makes such a payment from a new account.
func (s *lateSpender) spend() (client.Transfer, error) {
	s.payer++
	ctx := s.t.Context()
	end := time.Now().Add(2 * time.Second).Truncate(time.Second)
	_, err := s.Client.PlaceHold(ctx, client.Hold{From: s.payer, To: 3, Amount: client.Units(6), End: end})
	s.must(err)
	s.signal(syscall.SIGSTOP)
	<-time.After(time.Until(end)) // the expiry is a time of the real clock
	payment := client.Transfer{ID: client.NewID(), From: s.payer, To: 3, Amount: client.Units(10)}
	result := make(chan error)
	go func() {
		_, err := s.Client.Transfer(ctx, payment)
		result <- err
	}()
	s.signal(syscall.SIGCONT)
	return payment, <-result
}

func (s *lateSpender) signal(signal syscall.Signal) {
	for _, n := range process.ServersOf(1) {
		s.must(s.Server(n).Signal(signal))
	}
}

// untilRefused repeats spend until a payment gets ahead of the leader's expiry, as most do.
func (s *lateSpender) untilRefused() (payment client.Transfer) {
	_, err := process.Await(runBound, "an expired hold blocks a payment", func() (bool, string) {
		var err error
		payment, err = s.spend()
		return errors.Is(err, client.ErrInsufficientFunds), fmt.Sprint(err)
	})
	s.must(err)
	return payment
}
