// This program is built with package client of 8c4924e, which knows nothing of splits. It pays and
// reads while C1 is split, until its standard input ends, and then tries everything once more. Its
// argument is the addresses of servers. It prints these lines:
//
//	ready
//	paid ID OUTCOME
//	wrong QUERY: ANSWER     an answer that differs from the one before the split
//	last QUERY: ERROR       how the query ends after the split
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"raftbank/client"
)

var ctx = context.Background()

func main() {
	bank := must(client.OpenWith(ctx, os.Args[1], client.Options{Deadline: time.Second}))
	defer bank.Close()
	queries := prepare(bank)
	running, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	// Accounts 1 to 5 stay on C1, 6 to 10 move, and 11 is on C2.
	for _, pair := range [][2]client.Account{{1, 2}, {6, 7}, {1, 6}, {6, 11}, {11, 7}, {11, 2}} {
		wg.Go(func() {
			for running.Err() == nil {
				r, err := bank.Transfer(ctx, client.Transfer{ID: client.NewID(), From: pair[0], To: pair[1], Amount: client.Units(1)})
				fmt.Println("paid", r.Transfer.ID, r.Outcome)
				pause(err)
			}
		})
	}
	for name, ask := range queries {
		want := must(patiently(ask))
		wg.Go(func() {
			for running.Err() == nil {
				got, err := ask()
				if err == nil && got != want || errors.Is(err, client.ErrRefused) || errors.Is(err, client.ErrNotFound) {
					fmt.Printf("wrong %s: %v, %v\n", name, got, err)
				}
				<-time.After(20 * time.Millisecond)
			}
		})
	}
	fmt.Println("ready")
	must(io.Copy(io.Discard, os.Stdin))
	stop()
	wg.Wait()

	queries["open"] = func() (any, error) { return client.Open(ctx, os.Args[1]) }
	queries["transfer"] = func() (any, error) {
		return bank.Transfer(ctx, client.Transfer{From: 6, To: 7, Amount: client.Units(1)})
	}
	for name, ask := range queries {
		wg.Go(func() {
			_, err := ask()
			fmt.Printf("last %s: %v\n", name, err)
		})
	}
	wg.Wait()
}

// prepare returns queries whose answers do not change while the payments run. All of them concern
// accounts that move.
func prepare(bank *client.Client) map[string]func() (any, error) {
	paid := client.Transfer{ID: client.NewID(), From: 8, To: 9, Amount: client.Units(3)}
	hold := client.Hold{ID: client.NewID(), From: 10, To: 12, Amount: client.Units(5), End: time.Now().Add(time.Hour)}
	must(patiently(func() (any, error) { return bank.Transfer(ctx, paid) }))
	must(patiently(func() (any, error) { return bank.PlaceHold(ctx, hold) }))
	var openings []client.Opening
	for i := range 30 {
		openings = append(openings, client.Opening{Name: fmt.Sprint("user-", i), Currency: "EUR"})
	}
	must(patiently(func() (any, error) { return bank.OpenAccounts(ctx, openings...) }))
	return map[string]func() (any, error){
		"balance": func() (any, error) {
			b, err := bank.Balance(ctx, 9)
			return b.Balance, err
		},
		"statement": func() (any, error) {
			h, err := bank.History(ctx, 9, client.HistoryOptions{})
			return len(h.Lines), err
		},
		"accounts": func() (any, error) {
			list, _, err := bank.Accounts(ctx, client.AccountQuery{})
			return len(list), err
		},
		"holds": func() (any, error) {
			list, _, err := bank.Holds(ctx, 10, 0)
			return len(list), err
		},
		"hold": func() (any, error) {
			h, err := bank.FindHold(ctx, hold.ID)
			return h.Status, err
		},
		"record": func() (any, error) {
			r, err := bank.GetTransfer(ctx, paid.ID)
			return r.Outcome, either(err, r.Error)
		},
		"resolve": func() (any, error) {
			r, err := bank.Resolve(ctx, paid.ID)
			return r.Outcome, err
		},
		"audit": func() (any, error) {
			a, err := bank.Audit(ctx)
			if a.OK != nil {
				return fmt.Sprint(*a.OK, a.Total, a.Accounts), nil
			}
			return nil, either(err, a.Error)
		},
		"status": func() (any, error) {
			s, err := bank.Status(ctx)
			return len(s.Shards), either(err, s.Error)
		},
	}
}

// either returns the error of a call, or the one inside its result.
func either(err error, inside *client.Error) error {
	if err == nil && inside != nil {
		return inside
	}
	return err
}

// pause keeps a refused client from spinning.
func pause(err error) {
	if err != nil {
		<-time.After(20 * time.Millisecond)
	}
}

// patiently repeats a call that a busy machine has made miss the short deadline.
func patiently(call func() (any, error)) (v any, err error) {
	for range 60 {
		if v, err = call(); err == nil {
			break
		}
		pause(err)
	}
	return v, err
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
