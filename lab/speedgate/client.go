package main

import (
	"context"
	"errors"
	"fmt"
	"net"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
)

// driver is the process that runs the Go client. It sends one batch at a time, and tells the replica
// when time passes. Its own clock stands still, because the client always waits for its socket.
type driver struct {
	client   *client.Client
	commands net.Conn
}

// runClient sends a workload to the replica's process, and returns what the client has used.
func runClient(w *workload, addr, commandAddr string) (report, error) {
	ctx := context.Background()
	commands, err := net.Dial("tcp", commandAddr)
	if err != nil {
		return report{}, err
	}
	c, err := client.OpenWith(clienthook.Topology(topology(addr)), "", client.Options{})
	if err != nil {
		return report{}, err
	}
	d := driver{client: c, commands: commands}
	send, digest, err := w.load(ctx, c)
	if err != nil {
		return report{}, fmt.Errorf("prepare the workload: %w", err)
	}
	if err := errors.Join(send(0), d.tell(passSettleTime)); err != nil {
		return report{}, fmt.Errorf("warm up: %w", err)
	}
	before, err := d.counters(ctx)
	if err != nil {
		return report{}, err
	}
	r := report{Digest: digest}
	if err := d.count(w, send, &r); err != nil {
		return report{}, err
	}
	after, err := d.counters(ctx)
	if err != nil {
		return report{}, err
	}
	return r, checkBackgroundWork(before, after)
}

// count sends the counted batches between two readings of each process.
func (d *driver) count(w *workload, send func(batch int) error, r *report) error {
	if err := errors.Join(d.tell(readBegin), r.Begin.take()); err != nil {
		return err
	}
	for batch := 1; batch <= w.batches; batch++ {
		if err := errors.Join(send(batch), d.tell(passBatchTime)); err != nil {
			return fmt.Errorf("batch %d: %w", batch, err)
		}
	}
	return errors.Join(r.End.take(), d.tell(passSettleTime), d.tell(readEnd))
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

// counters returns the counters in the server's status.
func (d *driver) counters(ctx context.Context) (map[string]uint64, error) {
	status, err := d.client.Status(ctx)
	if err != nil {
		return nil, err
	}
	return status.Shards[0].Servers[0].Counters, nil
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
