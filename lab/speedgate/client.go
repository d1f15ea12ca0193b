package main

import (
	"context"
	"errors"
	"fmt"
	"net"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
)

// driver is the process that runs the Go client. It sends one batch at a time, and tells the replica
// when time passes. Its own clock never advances, because the client always waits for its socket.
type driver struct {
	client   *opsclient.Client
	bank     *shard.Topology
	commands net.Conn
	send     func(batch int) error
}

// runClient sends a workload to the replica's process, and returns what the client has used.
func runClient(w *workload, addrs []string, commandAddr string) (report, error) {
	ctx := context.Background()
	commands, err := net.Dial("tcp", commandAddr)
	if err != nil {
		return report{}, err
	}
	bank := w.topology(addrs)
	c, err := client.OpenWith(clienthook.Topology(bank), "", client.Options{})
	if err != nil {
		return report{}, err
	}
	send, digest, err := w.load(ctx, c)
	if err != nil {
		return report{}, fmt.Errorf("prepare the workload: %w", err)
	}
	d := driver{client: opsclient.Wrap(c), bank: bank, commands: commands, send: send}
	if err := errors.Join(d.sendBatches(ctx, 0, w.warmUps), d.tell(passSettleTime)); err != nil {
		return report{}, fmt.Errorf("warm up: %w", err)
	}
	before, err := d.counters(ctx)
	if err != nil {
		return report{}, err
	}
	r := report{Digest: digest}
	if err := d.count(ctx, w, &r); err != nil {
		return report{}, err
	}
	if w.reads {
		return r, nil
	}
	after, err := d.counters(ctx)
	if err != nil {
		return report{}, err
	}
	for i := range after {
		err = errors.Join(err, checkBackgroundWork(before[i], after[i]), w.checkPath(before[i], after[i]))
	}
	return r, err
}

// count sends the counted batches between two readings of each process.
func (d *driver) count(ctx context.Context, w *workload, r *report) error {
	if err := errors.Join(d.tell(readBegin), r.Begin.take()); err != nil {
		return err
	}
	if err := d.sendBatches(ctx, w.warmUps, w.batches); err != nil {
		return err
	}
	if w.reads { // further ticks would only dilute their cost
		return errors.Join(r.End.take(), d.tell(readEnd))
	}
	return errors.Join(r.End.take(), d.tell(passSettleTime), d.tell(readEnd))
}

// sendBatches sends n batches, and lets time pass after each.
func (d *driver) sendBatches(ctx context.Context, first, n int) error {
	for batch := first; batch < first+n; batch++ {
		if err := errors.Join(d.send(batch), d.deliverFinishes(ctx), d.tell(passBatchTime)); err != nil {
			return fmt.Errorf("batch %d: %w", batch, err)
		}
	}
	return nil
}

// deliverFinishes returns when the servers have the client's FINISH messages. The client sends them
// with its next request or at its next tick, and no tick comes here. So a first read carries them,
// and the answer to a second read shows that they have arrived.
func (d *driver) deliverFinishes(ctx context.Context) error {
	if len(d.bank.Clusters) == 1 {
		return nil
	}
	for _, cluster := range d.bank.Clusters {
		for range 2 {
			if _, err := d.client.Balance(ctx, client.Account(cluster.Range.First)); err != nil {
				return err
			}
		}
	}
	return nil
}

// tell sends a command to the replica's process and waits until it has been carried out.
func (d *driver) tell(c command) error {
	b := []byte{byte(c)}
	if _, err := d.commands.Write(b); err != nil {
		return err
	}
	_, err := d.commands.Read(b)
	return err
}

// counters returns the counters in each server's status.
func (d *driver) counters(ctx context.Context) ([]map[string]uint64, error) {
	status, err := d.client.Status(ctx)
	if err != nil {
		return nil, err
	}
	var all []map[string]uint64
	for _, cluster := range status.Shards {
		all = append(all, cluster.Servers[0].Counters)
	}
	return all, nil
}

// checkBackgroundWork fails if the replica has left out background work or put it off, which would
// look like a gain.
func checkBackgroundWork(before, after map[string]uint64) error {
	for _, name := range []string{"checkpoint_index", "history_files_packed", "search_rows"} {
		if after[name] <= before[name] {
			return fmt.Errorf("the count lacks background work: %s has stayed at %d; adjust smallStorage", name, after[name])
		}
	}
	if n := after["history_files_to_pack"]; n > 0 {
		return fmt.Errorf("the count lacks background work: %d history files are not packed; raise settleTime", n)
	}
	return nil
}

// checkPath fails if a server's counters show other work than the workload is meant to count.
func (w *workload) checkPath(before, after map[string]uint64) error {
	finished := int(after["finishes"] - before["finishes"])
	switch {
	case w.idle > 0 && before["checkpoint_index"] == 0:
		return errors.New("the count includes the first checkpoint, which writes every account: raise warmUps")
	case w.clusters > 1 && finished != w.operations():
		return fmt.Errorf("a participant has finished %d of %d payments", finished, w.operations())
	case after["inquiries"] != before["inquiries"]:
		return errors.New("the servers have finished payments by recovery, instead of by the client's FINISH")
	}
	return nil
}
