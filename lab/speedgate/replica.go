package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/requestlog"
)

// A command is one byte that the client's process sends to the replica's, on a connection of its own.
// The replica's process sends the byte back when it has carried it out.
type command byte

const (
	passBatchTime command = iota
	passSettleTime
	readBegin
	readEnd
)

// replica is the process that runs one real server for each cluster, on a fake clock.
type replica struct {
	relay  *relay
	disk   countingDisk
	report report
	ended  bool // the client's process has closed its connection
	err    error
}

// runReplica prints the addresses for the client and for its commands. It serves until the client's
// process ends, and then prints its report. It returns only if it cannot start.
func runReplica(w *workload, dir string) error {
	relay, err := newRelay(w.clusters)
	if err != nil {
		return err
	}
	commands, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	r := &replica{relay: relay, disk: countingDisk{FS: vfs.Default}}
	go r.readCommands(commands)
	fmt.Println(strings.Join(relay.addrs(), ","), commands.Addr())
	runOnFakeClock(func() (report, error) { return r.serve(w, dir) })
	return nil
}

func (r *replica) serve(w *workload, dir string) (report, error) {
	keyFile := filepath.Join(dir, "bank.key")
	if _, _, err := datadir.NewKeyFile(&r.disk, keyFile, "", true, rand.Reader); err != nil {
		return report{}, err
	}
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	lost := func(lines int, cause error) {
		logger.Warn("lines of the request log were lost", "lines", lines, "err", cause)
	}
	for _, p := range r.relay.ports {
		p.accepted = make(chan net.Conn)
	}
	for i, p := range r.relay.ports {
		id := shard.ServerID(i + 1)
		options := daemon.Options{
			Server: id, Topology: w.topology(r.relay.addrs()), DataDir: filepath.Join(dir, id.String()), KeyFile: keyFile,
			Logger: logger, Requests: requestlog.New(&r.disk, lost), Storage: w.storage(),
		}
		go func() {
			err := daemon.RunTemporary(context.Background(), options, &r.disk, p)
			logger.Error("the server has stopped", "node", id, "err", err)
			os.Exit(1)
		}()
	}
	passTime(settleTime) // each server elects itself and opens its numbered accounts
	for !r.ended && r.err == nil {
		r.relay.runTask()
	}
	return r.report, r.err
}

// readCommands runs outside the bubble.
func (r *replica) readCommands(l net.Listener) {
	defer r.relay.do(func() { r.ended = true })
	conn, err := l.Accept()
	if err != nil {
		return
	}
	var b [1]byte
	execute := func() { r.err = r.execute(command(b[0])) }
	for {
		if _, err := conn.Read(b[:]); err != nil {
			return
		}
		r.relay.do(execute)
		if _, err := conn.Write(b[:]); err != nil {
			return
		}
	}
}

func (r *replica) execute(c command) error {
	switch c {
	case passBatchTime:
		passTime(batchTime)
	case passSettleTime:
		passTime(settleTime)
	case readBegin:
		return r.take(&r.report.Begin)
	case readEnd:
		return r.take(&r.report.End)
	default:
		return fmt.Errorf("unknown command %d", c)
	}
	return nil
}

func (r *replica) take(m *reading) error {
	m.WrittenBytes, m.ReceivedBytes = r.disk.writtenBytes.Load(), r.relay.receivedBytes
	m.Deliveries = r.relay.deliveries
	m.FileReads = r.disk.reads.Load()
	return m.take()
}
