package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/server/daemon"
)

// A workload is a fixed series of batches. Its operations are either payments or reads.
type workload struct {
	name      string
	batchSize int
	batches   int  // batches that are counted
	warmUps   int  // uncounted batches that are sent first, to fill the buffers
	clusters  int  // each has one server; with two clusters, every payment crosses them
	idle      int  // further numbered accounts, which no payment uses
	customers int  // of shop payments
	reads     bool // the operations are reads, which cause no background work
	// summed is set if the measured cost must include the sums that servers cache in the background
	// for reports (package view). These sums cover only named accounts.
	summed bool
	// prepare draws the payments, opens any named accounts that they need, and returns a function
	// that sends the n-th batch. It writes the fields that identify the payments to inputs, for the
	// digest.
	prepare func(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(batch int) error, error)
}

var workloads = []workload{
	{name: "shop", batchSize: 1000, batches: 8, warmUps: 1, clusters: 1, customers: 3000, summed: true, prepare: prepareShop},
	{name: "cross", batchSize: 1000, batches: 6, warmUps: 1, clusters: 2, customers: 3000, summed: true, prepare: prepareShop},
	{name: "plain", batchSize: 4096, batches: 8, warmUps: 1, clusters: 1, prepare: preparePlain},
	// The warm-up includes the first checkpoint, which has to write every account.
	{name: "idle", batchSize: 4096, batches: 8, warmUps: 6, clusters: 1, idle: 200_000, prepare: preparePlain},
	// No tick comes during a batch, so its reads must fit into what a server allows in one tick.
	{name: "statement", batchSize: 5, batches: 20, warmUps: 2, clusters: 1, reads: true, prepare: prepareStatements},
	{name: "balance", batchSize: 100, batches: 10, warmUps: 1, clusters: 1, reads: true, prepare: prepareBalances},
	{name: "home", batchSize: 1, batches: 100, warmUps: 5, clusters: 1, reads: true, prepare: prepareHomeScreens},
	{name: "http-payment", batchSize: 5, batches: 20, warmUps: 2, clusters: 1, reads: true, prepare: paymentByID.prepare},
	{name: "http-statement", batchSize: 5, batches: 20, warmUps: 2, clusters: 1, reads: true, prepare: lastLines.prepare},
	{name: "http-owner", batchSize: 1, batches: 100, warmUps: 5, clusters: 1, reads: true, prepare: ownersPayments.prepare},
}

const workloadNames = "shop, cross, plain, idle, statement, balance, home, http-payment, http-statement or http-owner"

const (
	// batchTime passes on the replica's clock after each batch.
	batchTime = 50 * time.Millisecond
	// settleTime passes before and after the counted batches, so that the measured cost includes
	// all background work that these batches cause, and none that the setup causes.
	settleTime = 3 * time.Second
)

// smallStorage scales a server's sizes down, so that a short run has the checkpoints, packed files,
// sums and index writes that a real server has in a long one.
var smallStorage = daemon.Storage{
	CheckpointSize:  1 << 20,
	SegmentSize:     1 << 20,
	LogBytes:        1 << 20,
	HistoryFileSize: 1 << 18,
	IndexWindow:     1 << 13,
	SearchBytes:     2 << 20,
	SumRows:         1 << 13,
}

func (w *workload) storage() daemon.Storage {
	s := smallStorage
	if w.reads {
		s.HistoryBytes = readCacheBytes
	}
	return s
}

func workloadNamed(name string) (*workload, error) {
	i := slices.IndexFunc(workloads, func(w workload) bool { return w.name == name })
	if i < 0 {
		return nil, fmt.Errorf("unknown workload %q: must be %s", name, workloadNames)
	}
	return &workloads[i], nil
}

func (w *workload) operations() int { return w.batchSize * w.batches }

// drawn returns the number of payments including those of the warm-up.
func (w *workload) drawn() int { return w.batchSize * (w.warmUps + w.batches) }

// load prepares the workload on a bank. The digest identifies the payments and the settings, so that
// counts of different workloads are never compared.
func (w *workload) load(ctx context.Context, c *client.Client) (send func(batch int) error, digest string, err error) {
	inputs := sha256.New()
	// The settings are hashed one by one, so that adding a field to daemon.Storage does not change
	// the digest.
	s := smallStorage
	fmt.Fprintln(inputs, w.batchSize, w.batches, w.warmUps, w.clusters, w.idle, batchTime, settleTime)
	fmt.Fprintln(inputs, s.CheckpointSize, s.SegmentSize, s.LogBytes, s.HistoryFileSize, s.IndexWindow, s.SearchBytes, s.SumRows)
	send, err = w.prepare(ctx, w, c, inputs)
	return send, fmt.Sprintf("%.6x", inputs.Sum(nil)), err
}

// topologyWithoutIdle returns the workload's bank without its idle accounts.
func (w *workload) topologyWithoutIdle() *shard.Topology {
	t := shard.DefaultTopology()
	t.Clusters = shard.NewClusters(w.clusters)
	t.OpeningBalance = loadtest.Opening
	return t
}

// topology returns the workload's bank, given the address of each cluster's server.
func (w *workload) topology(addrs []string) *shard.Topology {
	t := w.topologyWithoutIdle()
	for i, addr := range addrs {
		t.Clusters[i].Servers = []shard.Server{{ID: shard.ServerID(i + 1), Addr: addr}}
	}
	t.Clusters[w.clusters-1].Range.Last += shard.Account(w.idle)
	return t
}

func (w *workload) generator(o loadtest.Options) *loadtest.Generator {
	o.Seed = 1
	return loadtest.NewGenerator(w.topologyWithoutIdle(), o, 0, 0)
}

func preparePlain(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	transfers := make([]client.Transfer, w.drawn())
	w.generator(loadtest.Options{}).Fill(transfers)
	var drawn []byte
	for i := range transfers {
		t := &transfers[i]
		drawn = binary.AppendUvarint(drawn, uint64(t.From))
		drawn = binary.AppendUvarint(drawn, uint64(t.To))
	}
	_, err := inputs.Write(drawn)
	return func(batch int) error { return transferAll(ctx, c, transfers[batch*w.batchSize:][:w.batchSize]) }, err
}

const currency = "EUR"

func prepareShop(ctx context.Context, w *workload, c *client.Client, inputs io.Writer) (func(int) error, error) {
	o := loadtest.Options{Workload: loadtest.Shop, Customers: w.customers}
	payments := w.drawPayments(o)
	for i := range payments {
		p := &payments[i]
		p.ID = paymentID(i)
		fmt.Fprintln(inputs, p.ID, p.Customer, p.Shop, p.Amount, p.Fee, p.Reference)
	}
	customers, shops := loadtest.ShopAccounts(o)
	if _, err := openAccounts(ctx, c, shops); err != nil {
		return nil, err
	}
	for names := range slices.Chunk(customers, w.batchSize) {
		if err := openCustomers(ctx, c, names); err != nil {
			return nil, err
		}
	}
	return func(batch int) error { return pay(ctx, c, payments[batch*w.batchSize:][:w.batchSize]) }, nil
}

// paymentID returns the id of the n-th shop payment. The generator's ids differ between runs.
func paymentID(n int) string { return fmt.Sprintf("order-k3x9f2a1-%d:1", n+1) }

// drawPayments draws shop payments. With several clusters, it keeps only those between clusters.
func (w *workload) drawPayments(o loadtest.Options) (payments []loadtest.Payment) {
	generator := w.generator(o)
	var next [1]loadtest.Payment
	for len(payments) < w.drawn() {
		generator.FillPayments(next[:])
		if w.clusters == 1 || next[0].Kind == client.Cross {
			payments = append(payments, next[0])
		}
	}
	return payments
}

func openAccounts(ctx context.Context, c *client.Client, names []string) ([]client.Account, error) {
	openings := make([]client.Opening, len(names))
	for i, name := range names {
		openings[i] = client.Opening{Name: name, Currency: currency}
	}
	return c.OpenAccounts(ctx, openings...)
}

func openCustomers(ctx context.Context, c *client.Client, names []string) error {
	accounts, err := openAccounts(ctx, c, names)
	if err != nil {
		return err
	}
	deposits := make([]client.Transfer, len(names))
	for i, name := range names {
		id, err := client.TransferID("deposit:" + name)
		if err != nil {
			return err
		}
		deposits[i] = client.Transfer{ID: id, From: client.World, To: accounts[i], Amount: client.Units(loadtest.Opening), Currency: currency}
	}
	return transferAll(ctx, c, deposits)
}

// pay makes the calls of an application: it looks up the names, hashes the ids, and sends the batch.
func pay(ctx context.Context, c *client.Client, payments []loadtest.Payment) error {
	names := make([]string, 0, 2*len(payments))
	for i := range payments {
		names = append(names, payments[i].Customer, payments[i].Shop)
	}
	accounts, err := c.FindAll(ctx, names...)
	if err != nil {
		return err
	}
	transfers := make([]client.Transfer, len(payments))
	fees := make([]client.Part, len(payments))
	for i := range payments {
		p := &payments[i]
		customer, shop := accounts[2*i], accounts[2*i+1]
		id, err := client.TransferID(p.ID)
		if err != nil {
			return err
		}
		fees[i] = client.Part{From: customer, To: client.Fees, Amount: client.Units(p.Fee), Currency: currency}
		transfers[i] = client.Transfer{
			ID: id, From: customer, To: shop, Amount: client.Units(p.Amount), Currency: currency, And: fees[i : i+1],
			Note: client.Note{ID: p.ID, Reference: p.Reference},
		}
	}
	return transferAll(ctx, c, transfers)
}

// transferAll fails unless every transfer commits, because a refusal costs less than a payment.
func transferAll(ctx context.Context, c *client.Client, transfers []client.Transfer) error {
	tally, err := c.TransferMany(ctx, transfers)
	if len(tally.Others) > 0 {
		return errors.Join(fmt.Errorf("%d of %d transfers did not commit", len(tally.Others), len(transfers)), err)
	}
	return err
}
