//go:build e2e && linux

package e2e

import (
	"errors"
	"flag"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
)

var stalls = flag.Int("stalls", 2, "how often all servers stall or restart while holds expire")

// TestHoldsExpireDuringAStall stops all servers, or every second time restarts them. Meanwhile holds
// expire, and payments that need their money wait.
func TestHoldsExpireDuringAStall(t *testing.T) {
	t.Parallel()
	b := newBank(t)
	for round := range *stalls {
		stop := func() { b.signalAll(syscall.SIGSTOP) }
		resume := func() { b.signalAll(syscall.SIGCONT) }
		if round%2 == 1 {
			stop = func() { b.must(b.Kill(b.All()...)) }
			resume = func() { b.must(b.Start(b.All()...)) }
		}
		if err := b.spendAfterStall(client.Account(10+2*round), stop, resume); err != nil {
			t.Errorf("stall %d: %v", round+1, err)
		}
		b.serving(b.All()...)
	}
	b.conserved()
}

func (b *bank) signalAll(signal syscall.Signal) {
	for _, n := range b.All() {
		b.must(b.Server(n).Signal(signal))
	}
}

// spendAfterStall empties two accounts that have 10 each: first by naming the amount, and the next
// one with "all".
func (b *bank) spendAfterStall(first client.Account, stop, resume func()) error {
	ctx := b.t.Context()
	payments := []client.Transfer{{From: first, To: 1, Amount: client.Units(10)}, {From: first + 1, To: 1, All: true}}
	var end time.Time
	for _, p := range payments {
		end = time.Now().Add(3 * time.Second).Truncate(time.Second)
		_, err := b.Client.PlaceHold(ctx, client.Hold{From: p.From, To: 1, Amount: client.Units(6), End: end})
		b.must(err)
	}
	stop()
	<-time.After(time.Until(end)) // the expiry is a time of the real clock
	var senders sync.WaitGroup
	errs := make([]error, len(payments))
	for i, p := range payments {
		senders.Go(func() { errs[i] = b.payUntilDecided(p) })
	}
	<-time.After(200 * time.Millisecond) // lets the payments wait at the servers; they must succeed either way
	resume()
	senders.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, p := range payments {
		now, err := b.Client.Balance(ctx, p.From)
		b.must(err)
		if now.Balance != "0" {
			return fmt.Errorf("account %d still has %s", p.From, now.Balance)
		}
	}
	return nil
}

// payUntilDecided retries a payment under one id, because nine servers on a busy machine can take
// longer than its deadline to restart.
func (b *bank) payUntilDecided(p client.Transfer) (err error) {
	p.ID = client.NewID()
	for end := time.Now().Add(runBound); time.Now().Before(end); {
		_, err = b.Client.Transfer(b.t.Context(), p)
		if !errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrUnknownOutcome) {
			break
		}
	}
	return err
}
