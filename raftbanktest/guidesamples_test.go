package raftbanktest_test

// This file has the functions of docs/guide/go.md, for TestGoGuide.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"raftbank/client"
)

// retry repeats a call until its outcome is known, or ctx ends.
func retry(ctx context.Context, call func() error) error {
	for {
		err := call()
		if !errors.Is(err, client.ErrUnknownOutcome) && !errors.Is(err, client.ErrUnavailable) {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return err
		}
	}
}

func payBonuses(ctx context.Context, bank *client.Client, from client.Account, cents map[client.Account]int64) ([]client.Result, error) {
	var batch []client.Transfer
	for to, n := range cents {
		amount, err := client.CheckedUnits(n) // fails if n is negative
		if err != nil {
			return nil, err
		}
		bonus := client.Transfer{From: from, To: to, Amount: amount}
		if err := client.SetID(&bonus, "bonus-2026:"+to.String()+":1"); err != nil {
			return nil, err
		}
		batch = append(batch, bonus)
	}
	var results []client.Result
	err := retry(ctx, func() (err error) {
		results, err = bank.TransferBatch(ctx, batch)
		return err
	})
	return results, err
}

func refundOrder(ctx context.Context, bank *client.Client) error {
	payment, err := client.TransferID("order-1004:1")
	if err != nil {
		return err
	}
	refund := client.Refund{Payment: payment, Amount: client.Units(250)}
	if err := client.SetID(&refund, "order-1004:refund-1"); err != nil {
		return err
	}
	return retry(ctx, func() error {
		_, err := bank.Refund(ctx, refund)
		return err
	})
}

func printStatement(ctx context.Context, bank *client.Client, account client.Account, w io.Writer) error {
	options := client.HistoryOptions{Posted: true}
	for {
		page, err := bank.History(ctx, account, options)
		if err != nil {
			return err
		}
		for _, line := range page.Lines {
			if line.Result == client.LinePosted { // not the account's opening
				fmt.Fprintln(w, client.ParseNote(line.Text).ID, line.Amount, line.Balance)
			}
		}
		if page.Next == "" {
			return nil
		}
		options.Cursor = page.Next
	}
}
