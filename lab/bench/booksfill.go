package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/fixtures/process"
)

// BooksSize is the size of a bank whose trial balance is measured.
type BooksSize struct {
	Customers int // there is also a shop for every 100 customers
	Payments  int // in addition to one deposit for each customer
}

// booksFilled says how far a bank has been filled. It is kept in the bank's directory, so that a later
// run continues an interrupted fill and skips a complete one.
type booksFilled struct {
	Month    string // the first day of the month in which the fill began
	Payments int
	Amounts  uint64 // the total that the shops have received, in cents
	Fees     uint64
}

const (
	filledFile = "filled.json"
	// Progress is recorded after each fillRound payments.
	fillRound = 25 * fillBatch
)

// BooksBench fills a bank with the shop workload, and times its trial balance.
type BooksBench struct {
	bank   *process.Bank
	size   BooksSize
	filled booksFilled
}

// NewBooksBench returns the benchmark of a running bank, which is new or was filled for the same size.
func NewBooksBench(bank *process.Bank, size BooksSize) (*BooksBench, error) {
	b := &BooksBench{bank: bank, size: size}
	text, err := os.ReadFile(filepath.Join(bank.Dir, filledFile))
	if errors.Is(err, fs.ErrNotExist) {
		b.filled.Month = time.Now().UTC().Format("2006-01") + "-01"
		return b, b.record()
	} else if err != nil {
		return nil, err
	}
	return b, json.Unmarshal(text, &b.filled)
}

func (b *BooksBench) record() error {
	text, _ := json.Marshal(b.filled) // numbers and strings always marshal
	path := filepath.Join(b.bank.Dir, filledFile)
	if err := os.WriteFile(path+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// Fill opens the accounts and sends the payments that the bank lacks. It calls progress with the
// number of payments so far.
func (b *BooksBench) Fill(ctx context.Context, progress func(payments int)) error {
	if b.filled.Payments >= b.size.Payments {
		return nil
	}
	o := loadtest.Options{
		Workload: loadtest.Shop, Customers: b.size.Customers, Cross: loadtest.AsPairsFall,
		Clients: 1, Batch: fillBatch, InFlight: fillsInFlight, SkipIDCheck: true,
	}
	target, err := loadtest.OpenBank(b.bank.Topology, "", o, time.Minute)
	if err != nil {
		return err
	}
	defer target.Close()
	if err := target.OpenShop(ctx); err != nil {
		return err
	}
	session, err := target.Connect(ctx, 0)
	if err != nil {
		return err
	}
	defer session.Close()
	for b.filled.Payments < b.size.Payments {
		if err := b.fillRound(ctx, session.(loadtest.Payer), o); err != nil {
			return err
		}
		progress(b.filled.Payments)
	}
	return nil
}

func (b *BooksBench) fillRound(ctx context.Context, payer loadtest.Payer, o loadtest.Options) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var running sync.WaitGroup
	turns, next := make(chan struct{}, fillsInFlight), b.filled
	for end := min(next.Payments+fillRound, b.size.Payments); next.Payments < end && ctx.Err() == nil; {
		// A batch is the same in every run, ids included, so sending it again pays nothing twice.
		batch := make([]loadtest.Payment, min(fillBatch, end-next.Payments))
		o.Seed = uint64(next.Payments)
		loadtest.NewGenerator(b.bank.Topology, o, 0, 0).FillPayments(batch)
		for i := range batch {
			batch[i].ID = "order-" + strconv.Itoa(firstOrder+next.Payments)
			next.Payments, next.Amounts, next.Fees = next.Payments+1, next.Amounts+batch[i].Amount, next.Fees+batch[i].Fee
		}
		turns <- struct{}{}
		running.Go(func() {
			if err := payAll(ctx, payer, batch); err != nil {
				fail(err)
			}
			<-turns
		})
	}
	running.Wait()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	b.filled = next
	return b.record()
}

// payAll sends a batch until all of it has committed. It retries if the bank is busy.
func payAll(ctx context.Context, payer loadtest.Payer, batch []loadtest.Payment) (err error) {
	var tally client.Tally
	for range 10 {
		if tally, err = payer.Pay(ctx, batch); err == nil && len(tally.Others) == 0 {
			return nil
		}
	}
	if err == nil {
		err = fmt.Errorf("%d failed, the first with %+v", len(tally.Others), tally.Others[0].Result)
	}
	return fmt.Errorf("send the payments from %s on: %w", batch[0].ID, err)
}
