package main

import (
	"context"
	"fmt"
	"io"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

const (
	readCustomers  = 50
	statementLines = 20
	// statementHistory is the number of payments that gives every customer a full page.
	statementHistory = 2000
	// readCacheBytes scales the history cache down, so that a statement has to read and unpack
	// blocks, as it does in a real bank.
	readCacheBytes = 64 << 10
)

func prepareStatements(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	fmt.Fprintln(inputs, statementLines, readCacheBytes)
	accounts, err := openWithHistory(ctx, c, statementHistory, inputs)
	return w.readInTurn(accounts, func(a client.Account) error {
		page, err := c.History(ctx, a, client.HistoryOptions{Limit: statementLines})
		if err == nil && len(page.Lines) != statementLines {
			return fmt.Errorf("the statement of %s has %d lines instead of %d", a, len(page.Lines), statementLines)
		}
		return err
	}), err
}

func prepareBalances(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	accounts, err := openWithHistory(ctx, c, readCustomers, inputs)
	return w.readInTurn(accounts, func(a client.Account) error {
		_, err := c.Balance(ctx, a)
		return err
	}), err
}

// openWithHistory opens a small shop, makes payments in it, and returns its customers.
func openWithHistory(ctx context.Context, c *client.Client, payments int, inputs io.Writer) ([]client.Account, error) {
	history := &workload{batchSize: payments, batches: 1, clusters: 1, customers: readCustomers}
	send, err := prepareShop(ctx, history, c, inputs)
	if err != nil {
		return nil, err
	}
	if err := send(0); err != nil {
		return nil, err
	}
	customers, _ := loadtest.ShopAccounts(loadtest.Options{Customers: readCustomers})
	return c.FindAll(ctx, customers...)
}

// readInTurn returns a function that makes the n-th batch of reads, one read at a time.
func (w *workload) readInTurn(accounts []client.Account, read func(client.Account) error) func(int) error {
	return func(batch int) error {
		for i := range w.batchSize {
			if err := read(accounts[(batch*w.batchSize+i)%len(accounts)]); err != nil {
				return err
			}
		}
		return nil
	}
}
