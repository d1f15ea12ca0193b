package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
)

const (
	readCustomers  = 50
	statementLines = 20
	homeAccounts   = 100 // the default page of accounts over HTTP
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

func prepareHomeScreens(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	fmt.Fprintln(inputs, homeAccounts, statementLines, readCacheBytes)
	accounts, err := openWithHistory(ctx, c, statementHistory, inputs)
	if err != nil {
		return nil, err
	}
	names := c.Names(ctx, accounts...)
	for _, a := range accounts {
		id, err := client.TransferID("hold:" + names[a])
		if err != nil {
			return nil, err
		}
		hold := client.Hold{ID: id, From: a, To: client.Fees, Amount: client.Units(1), Currency: currency, For: time.Hour}
		if _, err := c.PlaceHold(ctx, hold); err != nil {
			return nil, err
		}
	}
	return w.readInTurn(accounts, func(a client.Account) error {
		return readHomeScreen(ctx, c, shard.OwnerOf(names[a]), a)
	}), nil
}

// readHomeScreen reads an owner's accounts, the holds of one, and the owner's last payments.
// It fails if it finds less than the bank has, because that would cost less.
func readHomeScreen(ctx context.Context, c *client.Client, owner string, a client.Account) error {
	accounts, _, err := c.Accounts(ctx, client.AccountQuery{Owner: owner, Limit: homeAccounts})
	if err != nil {
		return err
	}
	holds, _, err := c.Holds(ctx, a, 0)
	if err != nil {
		return err
	}
	page, err := c.Search(ctx, client.SearchQuery{Owner: owner, Limit: statementLines})
	if err != nil {
		return err
	}
	if len(accounts) != 1 || len(holds) != 1 || len(page.Transfers) != statementLines {
		return fmt.Errorf("the home screen of %s has %d accounts, %d holds and %d payments instead of 1, 1 and %d",
			owner, len(accounts), len(holds), len(page.Transfers), statementLines)
	}
	return nil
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
