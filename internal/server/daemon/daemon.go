package daemon

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/zone"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/requestlog"
)

// tickInterval is the length of the replica's tick.
const tickInterval = 50 * time.Millisecond

// Options of a server.
type Options struct {
	Server   shard.ServerID
	Topology *shard.Topology
	// Addresses, if not nil, has the other servers' current addresses, which replace those of Topology.
	Addresses *atomic.Pointer[shard.Addresses]
	// DataDir is made if it is missing.
	DataDir string
	// KeyFile must exist if it is given. Empty: bank.key beside DataDir, which a new bank on loopback makes for itself.
	KeyFile string
	// Listen is the interface to listen on, perhaps with a port. Empty: as the topology says.
	Listen string
	// AllowFaults lets clients cut this server's network (AdminFault).
	AllowFaults bool
	// ForceBootstrap forms the group without the servers that do not answer.
	ForceBootstrap bool
	// NoFounding lets a server with an empty directory join a cluster, but never found one.
	NoFounding bool
	// SpreadLeaders lets this server hand leadership to its cluster's preferred leader.
	SpreadLeaders bool
	// Replace lets a server with an empty directory wait until its group takes it as a new incarnation (raftbank replace).
	// With any other directory it changes nothing.
	Replace bool
	Logger  *slog.Logger
	// Requests gets the changing requests of clients, from when DataDir exists. May be nil.
	Requests *requestlog.Log
	Storage  Storage
	// SilentAfter is after how long without a word another server counts as away. Default 30 s.
	SilentAfter time.Duration
	// Version of the program, for status.
	Version string
	// Ready is called once the port is open, with its address. May be nil.
	Ready func(addr string)
	// Monitor lets others look at the running server. May be nil.
	Monitor *Monitor

	// MaxPrepared is how many transfers may be prepared before this server, as leader, refuses
	// more. 0 selects the default of replica.Limits.
	MaxPrepared int
	// MaxStateBytes is how much memory accounts and holds may take before this server, as leader,
	// refuses new ones. 0: there is no limit.
	MaxStateBytes uint64
}

func (o *Options) preferredLeader(t *shard.Topology, id shard.ID) shard.ServerID {
	if !o.SpreadLeaders {
		return 0
	}
	return raftgroup.PreferredLeader(t, id)
}

// Storage bounds what a server holds in memory, whatever the history's length, and its log on disk. Zero fields take the defaults.
type Storage struct {
	LogBytes       int64 // of the newest log entries, for followers that are a little behind. Default 32 MiB
	IndexWindow    int   // newest ids, of which up to twice as many are held, 90 bytes each in all. Default 262,144
	IndexBytes     int64 // of blocks and filters of the id index that were read. Default 32 MiB
	FilterBytes    int64 // at most, of the filter of scattered ids. Default 128 MiB
	HistoryBytes   int64 // of blocks of history that were read. Default 4 MiB
	SearchBytes    int64 // of the search index. Default 48 MiB
	SegmentSize    int64 // of a file of the log. Default 8 MiB
	CheckpointSize int64 // bytes of log from one checkpoint to the next. Default 64 MiB
	// MaxLogSize is how many bytes of log are kept on disk for a server that is silent. One that was away for longer
	// fetches a checkpoint. Default 1 GiB.
	MaxLogSize int64
	// HistoryFileSize is the size of a new history's files. Default 64 MiB.
	HistoryFileSize int64
	Scrub           ScrubPace
}

// node is one running server.
type node struct {
	o         Options
	me        shard.Server
	cluster   *shard.Cluster
	keys      *txn.KeyRing
	authority *keys.Authority // nil: the bank is open
	dir       *datadir.Dir
	clock     *hostClock
	listener  net.Listener // of a temporary server; nil: the server opens its port
	net       *transport.Server
	listening time.Time        // when the port was opened
	addresses *shard.Addresses // that net was given last
	front     *front
	server    *eventloop.Server
	search    indexFeed
	diskBytes uint64 // of the data directory, when it was last measured
	// contradicted says that the log has a split that the configuration contradicts.
	contradicted bool
	split        *serverapi.SplitStatus // as it was last logged
}

// Run runs a server until ctx ends or something fails. At the end of ctx it hands over leadership
// (bounded by 2 s) and returns nil. Any other return is an error that tells what to do; the
// process must end then, and nothing that was acknowledged is lost.
func Run(ctx context.Context, o Options) error { return run(ctx, o, vfs.Default) }

func run(ctx context.Context, o Options, fs vfs.FS) error {
	return (&node{o: o}).run(ctx, fs, tickInterval)
}

// run runs the server. Its ticks have the length firstTicks until it leads, and tickInterval from then on.
func (n *node) run(ctx context.Context, fs vfs.FS, firstTicks time.Duration) (err error) {
	defer n.close()
	if err := n.open(fs); err != nil {
		return err
	}
	n.openSearch(fs)
	if n.server, err = eventloop.New(n.serverOptions(ctx)); err != nil {
		return err
	}
	l, ticker := newLoop(n), time.NewTicker(firstTicks)
	defer ticker.Stop()
	if firstTicks != tickInterval {
		l.hurried = ticker
	}
	return l.run(ctx, ticker.C)
}

// serverOptions says what this process decides about the server's parts.
func (n *node) serverOptions(ctx context.Context) eventloop.Options {
	m := n.o.Storage
	return eventloop.Options{
		Dir: n.dir, Force: n.o.ForceBootstrap, NoFounding: n.o.NoFounding, Replace: n.o.Replace, Random: drawNumber(),
		Clock: eventloop.ClockOptions{OffsetNs: n.clock.load()},
		Store: store.Options{
			Pebble: store.PebbleOptions{CacheBytes: m.IndexBytes}, Window: m.IndexWindow, FilterBytes: m.FilterBytes, CacheBytes: m.HistoryBytes,
			HistoryBytes: m.HistoryFileSize,
		},
		Log:    raftlog.Options{SegmentBytes: m.SegmentSize, MemoryBytes: m.LogBytes},
		Keeper: store.KeeperOptions{EveryBytes: m.CheckpointSize, MaxLogBytes: m.MaxLogSize},
		Scrub:  n.scrubOptions(),
		Replica: replica.Options{
			Server: n.o.Server, Topology: n.o.Topology, Keys: n.keys, Version: n.o.Version,
			Debug:            n.o.Logger.Enabled(ctx, slog.LevelDebug),
			FoundingDecimals: foundingDecimals(n.o.Topology),
			Zones:            zone.CalendarOf,
			PreferredLeader:  n.o.preferredLeader,
			MoreStatus:       n.describe, Unsent: n.net.Unsent, Search: n.search.index,
			Limits: replica.Limits{Prepared: n.o.MaxPrepared, StateBytes: n.o.MaxStateBytes, SilentTicks: int(n.o.SilentAfter / tickInterval)},
		},
	}
}

// open takes what a server needs before it can talk: key, directory, port.
func (n *node) open(fs vfs.FS) error {
	var ok bool
	if n.me, n.cluster, ok = n.o.Topology.Server(n.o.Server); !ok {
		return fmt.Errorf("the configuration has no server %s", n.o.Server)
	}
	n.o.Logger = n.o.Logger.With("node", n.o.Server, "shard", n.cluster.Shard)
	listen, err := n.listenAddr()
	if err != nil {
		return err
	}
	if err := n.readKeys(fs, listen); err != nil {
		return err
	}
	if n.dir, err = datadir.Open(fs, n.o.DataDir, datadir.Identity{
		Bank: n.keys.Bank, Shard: n.cluster.Shard, Server: n.o.Server, Incarnation: drawIncarnation(),
	}); err != nil {
		return err
	}
	n.clock = newHostClock(fs, n.dir.File(clockFile))
	return n.listen(listen)
}

// readKeys reads the bank's key file. Servers that only this machine reaches share one directory, so the first of them
// may make it. Others would each make their own: an operator makes it for them (Init).
func (n *node) readKeys(fs vfs.FS, listen string) (err error) {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return fmt.Errorf("address of server %s: %w", n.o.Server, err)
	}
	switch {
	case n.o.KeyFile != "":
		n.keys, err = datadir.KeyFile(fs, n.o.KeyFile, n.o.DataDir)
	case !isLoopback(host):
		n.keys, err = datadir.KeyFile(fs, KeyFileOf(n.o.DataDir), n.o.DataDir)
	default:
		n.keys, _, err = datadir.NewKeyFile(fs, KeyFileOf(n.o.DataDir), n.o.DataDir, true, rand.Reader)
	}
	switch {
	case err != nil:
		return err
	case !n.keys.Open:
		n.authority = keys.New(n.keys)
	case !isLoopback(host):
		return datadir.Explain(datadir.ErrKeyFile, "the key file belongs to an open bank, but server %s would listen on %s, which other machines can reach. To protect the bank, "+
			"stop all servers, delete the line \"open = true\" from the key file, and create tokens (raftbank token create)", n.o.Server, host)
	default:
		n.o.Logger.Info("this bank is open: any process on this machine can use it without a token")
	}
	return nil
}

// listen opens the port and serves it.
func (n *node) listen(addr string) (err error) {
	places, warning, err := clientPlaces(fileLimit())
	if err != nil {
		return err
	}
	if warning != "" {
		n.o.Logger.Warn(warning)
	}
	n.net, err = transport.Listen(transport.Options{
		Server: n.o.Server, Shard: n.cluster.Shard, Topology: *n.o.Topology, Keys: n.keys, Authority: n.authority,
		Peers: n.o.Topology.Servers(), Listen: addr, Listener: n.listener, Logger: n.o.Logger, AllowFaults: n.o.AllowFaults,
		MaxClients: places, Requests: n.o.Requests,
	})
	if err != nil {
		return err
	}
	n.front = newFront(n.net, wire.Notice{Server: n.o.Server, Detail: "is reading its log"}.Encode())
	n.listening = time.Now()
	n.net.Serve(n.front)
	if n.o.Ready != nil {
		n.o.Ready(n.net.Addr())
	}
	return nil
}

// listenAddr returns the address to listen on.
func (n *node) listenAddr() (string, error) {
	host, port, err := net.SplitHostPort(n.me.Addr)
	if err != nil {
		return "", fmt.Errorf("address of server %s: %w", n.o.Server, err)
	}
	if n.o.Listen != "" {
		host = n.o.Listen
		if h, p, err := net.SplitHostPort(n.o.Listen); err == nil {
			host, port = h, p
		}
	} else if own, err := net.ResolveIPAddr("ip", host); err == nil && own.IP.IsLoopback() && !isLoopback(host) {
		host = "" // many a machine knows its own name as 127.0.1.1, where the others do not reach it
	}
	return net.JoinHostPort(host, port), nil
}

// isLoopback reports whether only this machine reaches the interface. A name that is not
// "localhost" may mean anything.
func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

// drawNumber draws any number.
func drawNumber() uint64 {
	var b [8]byte
	rand.Read(b[:])
	return binary.LittleEndian.Uint64(b[:])
}

// drawIncarnation draws a number for a new directory; 0 means none.
func drawIncarnation() uint32 {
	for {
		var b [4]byte
		rand.Read(b[:])
		if n := binary.LittleEndian.Uint32(b[:]); n != 0 {
			return n
		}
	}
}

// close ends everything that open started. Errors of closing tell nothing: what counts was synced.
func (n *node) close() {
	if n.front != nil {
		n.front.inbox.close()
	}
	if n.net != nil {
		n.net.Close()
	}
	if n.search.index != nil {
		n.search.index.Close()
	}
	var err error
	if n.server != nil {
		err = n.server.Close()
	}
	if n.dir != nil {
		err = errors.Join(err, n.dir.Close())
	}
	if err != nil {
		n.o.Logger.Warn("failed to close cleanly", "err", err)
	}
}
