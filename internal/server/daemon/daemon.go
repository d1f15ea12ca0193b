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
	"raftbank/internal/server/trace"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/zone"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/platform"
	"raftbank/internal/support/requestlog"
)

// tickInterval is the length of the replica's tick.
const tickInterval = 50 * time.Millisecond

// Options configures a server.
type Options struct {
	Server   shard.ServerID
	Topology *shard.Topology
	// Addresses, if not nil, has the other servers' current addresses, which replace those of Topology.
	Addresses *atomic.Pointer[shard.Addresses]
	// ConfigError returns why the server would not start again with its configuration file as it is
	// now, or "". It must not block, and may be nil.
	ConfigError func() string
	// DataDir is created if it does not exist.
	DataDir string
	// KeyFile is the path of the bank's key file, which must exist. If it is empty, the server uses
	// bank.key next to DataDir, and a new bank on loopback creates that file itself.
	KeyFile string
	// Listen is the host to listen on, optionally with a port. The default is the server's address
	// in Topology.
	Listen string
	// AllowFaults lets clients inject faults into this server's links (wire.AdminFault). It is for
	// the demo, so an open bank then also admits every Unix user.
	AllowFaults bool
	// Trace records messages and writes for the demo (wire.AdminTrace).
	Trace bool
	// ForceBootstrap founds the cluster without waiting for servers that do not answer.
	ForceBootstrap bool
	Founding       Founding
	// SpreadLeaders lets this server hand leadership to its cluster's preferred leader.
	SpreadLeaders bool
	// Replace lets a server with an empty directory wait until its cluster admits it as a new
	// incarnation (raftbank replace). It has no effect if the directory has data.
	Replace bool
	Logger  *slog.Logger
	// Requests logs the client requests that change the bank. It is not used before DataDir exists,
	// and may be nil.
	Requests *requestlog.Log
	Storage  Storage
	// SilentAfter is how long another server may send nothing before it counts as down. The default
	// is 30 s.
	SilentAfter time.Duration
	// Version is the program's version, which the server reports in its status.
	Version string
	// Ready is called once the port is open, with its address. May be nil.
	Ready func(addr string)
	// Monitor exposes the server's metrics and readiness to other goroutines. May be nil.
	Monitor *Monitor

	// MaxPrepared is how many transfers may be prepared before this server, as leader, refuses
	// more. 0 selects the default of replica.Limits.
	MaxPrepared int
	// MaxStateBytes is how much memory accounts and holds may take before this server, as leader,
	// refuses new ones. 0: there is no limit.
	MaxStateBytes uint64
	// MaxHoldStateBytes replaces MaxStateBytes for new holds, if it is higher.
	MaxHoldStateBytes uint64
}

func (o *Options) preferredLeader(t *shard.Topology, id shard.ID) shard.ServerID {
	if !o.SpreadLeaders {
		return 0
	}
	return raftgroup.PreferredLeader(t, id)
}

// Storage bounds a server's caches, however long its history is, and the size of its log on disk. A
// zero field selects the default.
type Storage struct {
	LogBytes       int64 // cache of the newest log entries, for lagging followers. Default 32 MiB
	IndexWindow    int   // newest ids in memory; up to twice as many are kept, at 90 bytes each. Default 262,144
	IndexBytes     int64 // cache of the id index's blocks and filters. Default 32 MiB
	FilterBytes    int64 // largest size of the id filter. Default: what FilterBudget allows
	HistoryBytes   int64 // cache of history blocks. Default 4 MiB
	SearchBytes    int64 // memory of the search index. Default 48 MiB
	SegmentSize    int64 // size of a log segment. Default 8 MiB
	CheckpointSize int64 // bytes of log between two checkpoints. Default 64 MiB
	// MaxLogSize is how many bytes of log are kept on disk for a server that is down. A server that
	// falls further behind must fetch a checkpoint. Default 1 GiB.
	MaxLogSize int64
	// HistoryFileSize is the size of a new history's files. Default 64 MiB.
	HistoryFileSize int64
	// SumRows is the size of a block of the cached sums, and of one step of a report. Only the speed
	// gate changes it. Default 131,072.
	SumRows int
	Scrub   ScrubPace
	// FilterBudget shares the memory of the process with the id filter. The default allows 128 MiB.
	FilterBudget store.FilterBudget
}

// node is one running server.
type node struct {
	o         Options
	me        shard.Server
	cluster   *shard.Cluster
	keys      *txn.KeyRing
	authority *keys.Authority // nil if the bank is open, and so requires no tokens
	dir       *datadir.Dir
	clock     *hostClock
	listener  net.Listener // set by RunTemporary and RunOn; if nil, the server opens its own port
	net       *transport.Server
	listening time.Time        // when the port was opened
	addresses *shard.Addresses // the addresses that were last passed to net
	front     *front
	server    *eventloop.Server
	search    indexFeed
	trace     *trace.Recorder // nil without Options.Trace
	diskBytes uint64          // size of the data directory at the last measurement
	loss      lossNotice
	list      listWatch
	readiness readiness
	// contradicted is set once the server has reported that the configuration contradicts a logged
	// split, so that it reports this only once.
	contradicted bool
	split        *serverapi.SplitStatus // the stage that logSplit last reported
}

// Run runs a server until ctx ends or the server fails. When ctx ends, it spends up to 2 s on
// transferring leadership and returns nil. After an error the process must exit. The error's text
// advises the operator, and no acknowledged write is lost.
func Run(ctx context.Context, o Options) error { return run(ctx, o, datadir.Disk()) }

func run(ctx context.Context, o Options, fs vfs.FS) error {
	return (&node{o: o}).run(ctx, fs, tickInterval)
}

// run runs the server. The tick interval is firstTicks until the server first becomes leader, and
// tickInterval after that.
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
		l.fastTicker = ticker
	}
	return l.run(ctx, ticker.C)
}

// serverOptions builds the event loop's options from those of the process.
func (n *node) serverOptions(ctx context.Context) eventloop.Options {
	m := n.o.Storage
	return eventloop.Options{
		Dir: n.dir, Force: n.o.ForceBootstrap, NoFounding: !n.mayFound(), Replace: n.o.Replace, Random: randomUint64(),
		Clock: eventloop.ClockOptions{OffsetNs: n.clock.load()},
		Store: store.Options{
			Pebble: store.PebbleOptions{CacheBytes: m.IndexBytes}, Window: m.IndexWindow, FilterBytes: m.FilterBytes, CacheBytes: m.HistoryBytes,
			HistoryBytes: m.HistoryFileSize, WithoutPacking: !platform.ReplacesOpenFiles, FilterBudget: m.FilterBudget,
		},
		Log:          raftlog.Options{SegmentBytes: m.SegmentSize, MemoryBytes: m.LogBytes},
		Checkpointer: store.CheckpointerOptions{EveryBytes: m.CheckpointSize, MaxLogBytes: m.MaxLogSize},
		Scrub:        n.scrubOptions(),
		SearchReads:  &n.search.reads,
		Replica: replica.Options{
			Server: n.o.Server, Topology: n.o.Topology, Keys: n.keys, Version: n.o.Version,
			Debug:            n.o.Logger.Enabled(ctx, slog.LevelDebug),
			FoundingDecimals: foundingDecimals(n.o.Topology),
			Zones:            zone.CalendarOf,
			PreferredLeader:  n.o.preferredLeader,
			MoreStatus:       n.describe, Unsent: n.net.Unsent, Search: n.search.index,
			Limits: replica.Limits{
				Prepared: n.o.MaxPrepared, StateBytes: n.o.MaxStateBytes, HoldStateBytes: n.o.MaxHoldStateBytes,
				SilentTicks: int(n.o.SilentAfter / tickInterval),
				ScanBudget:  m.SumRows,
			},
		},
	}
}

// open reads the key file, opens the data directory and starts listening.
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
		Bank: n.keys.Bank, Shard: n.cluster.Shard, Server: n.o.Server, Incarnation: randomIncarnation(),
	}); err != nil {
		return err
	}
	n.clock = newHostClock(fs, n.dir.File(clockFile))
	return n.listen(listen)
}

// readKeys reads the bank's key file. Servers that listen only on loopback share a machine and a
// parent directory, so the first of them may create the file, for an open bank (one that requires
// no tokens). Servers on different machines would each create a different key, so the operator must
// create their key file (Init).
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
	}
	return nil
}

// listen opens the port and starts the transport. Requests are refused until the loop calls
// front.open.
func (n *node) listen(addr string) (err error) {
	places, warning, err := clientLimit(platform.OpenFileLimit())
	if err != nil {
		return err
	}
	if warning != "" {
		n.o.Logger.Warn(warning)
	}
	keepsData := n.listener == nil && !n.o.AllowFaults // neither a temporary bank nor the demo
	n.net, err = transport.Listen(transport.Options{
		Server: n.o.Server, Shard: n.cluster.Shard, Topology: *n.o.Topology, Keys: n.keys, Authority: n.authority,
		Peers: n.o.Topology.Servers(), Listen: addr, Listener: n.listener, Logger: n.o.Logger, AllowFaults: n.o.AllowFaults,
		MaxClients: places, Requests: n.o.Requests, SameUser: n.keys.Open && keepsData,
	})
	if err != nil {
		return err
	}
	if n.net.ChecksUsers() {
		n.o.Logger.Info("this bank is open: this Unix user and root can use it without a token")
	} else if n.keys.Open {
		n.o.Logger.Info("this bank is open: any process on this machine can use it without a token")
	}
	notice := wire.NoticeAbout(n.o.Server, "is reading its log")
	n.front = newFront(n.net, notice)
	if n.o.Trace {
		n.trace = trace.NewRecorder(n.o.Server)
		n.front.trace = n.trace
	}
	n.listening = time.Now()
	n.list.state = transport.ListState{Notice: notice, StartedAt: n.listening}
	n.net.SetListState(n.list.state)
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
		// Many machines resolve their own name to 127.0.1.1, which other machines cannot reach, so
		// listen on all interfaces.
		host = ""
	}
	return net.JoinHostPort(host, port), nil
}

// isLoopback reports whether host is reachable only from this machine. Names other than "localhost"
// count as reachable from outside, because they could resolve to any address.
func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

func randomUint64() uint64 {
	var b [8]byte
	rand.Read(b[:])
	return binary.LittleEndian.Uint64(b[:])
}

// randomIncarnation returns an incarnation for a new data directory. It is never 0, which means
// none.
func randomIncarnation() uint32 {
	for {
		var b [4]byte
		rand.Read(b[:])
		if n := binary.LittleEndian.Uint32(b[:]); n != 0 {
			return n
		}
	}
}

// close releases everything that run has opened. Errors are only logged, because all data that
// matters has already been synced.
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
