package daemon

import (
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"raftbank/internal/core/shard"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/replica"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/store"
)

// snapshotTimeout is how long a Monitor waits for the loop, which normally answers at its next
// tick.
const snapshotTimeout = 2 * time.Second

// A Monitor exposes a running server's state to other goroutines, and to Prometheus as a Collector.
// The loop takes a snapshot only on request, so metrics that are not scraped cost almost nothing.
type Monitor struct {
	requests chan chan *snapshot
	writes   prometheus.Histogram
}

// A snapshot is a copy of the server's state for metrics and readiness checks.
type snapshot struct {
	*replica.Metrics // nil while the server has no replica
	server           shard.ServerID
	disk             vfs.DiskUsage // zero if unknown
	written          uint64        // bytes written to the log
	checkpoint       uint64        // log index of the latest checkpoint
	unindexed        uint64        // rows that the search index lacks
	dataBytes        uint64
	longestTurn      time.Duration
	learner          bool
	stalled          string // describes the damage whose repair the server is waiting for, or is ""
	ownAlarm         string
	unreliable       string // why the cluster cannot rely on the server (readiness.go), or ""
	lossSinceNs      int64
	unreached        []transport.Unreached
	storage          *serverapi.StorageStatus
	filter           store.FilterStatus
}

// NewMonitor returns a monitor for Options.Monitor of one server.
func NewMonitor() *Monitor {
	return &Monitor{requests: make(chan chan *snapshot), writes: prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "raftbank_server_log_write_seconds",
		Help:    "Time taken to write to the log and sync it to disk.",
		Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
	})}
}

// requestSnapshot asks the loop for a snapshot. It returns nil after snapshotTimeout.
func (m *Monitor) requestSnapshot() *snapshot {
	answer, timeout := make(chan *snapshot, 1), time.After(snapshotTimeout)
	select {
	case m.requests <- answer:
	case <-timeout:
		return nil
	}
	select {
	case f := <-answer:
		return f
	case <-timeout:
		return nil
	}
}

// tick answers the pending requests for a snapshot. It runs on the loop's goroutine, and m may be
// nil.
func (m *Monitor) tick(take func() *snapshot) {
	for m != nil {
		select {
		case answer := <-m.requests:
			answer <- take()
		default:
			return
		}
	}
}

// wrote records the duration of a synced write to the log. m may be nil.
func (m *Monitor) wrote(since time.Time) {
	if m != nil {
		m.writes.Observe(time.Since(since).Seconds())
	}
}

// Ready returns nil if the server is participating in its cluster, can be relied on (readiness.go),
// has no alarm of its own and could be restarted safely. Otherwise the error gives the reason.
func (m *Monitor) Ready() error {
	f := m.requestSnapshot()
	if err := f.serving(); err != nil {
		return err
	}
	if f.ownAlarm != "" {
		return errors.New(f.ownAlarm)
	}
	if f.storage.RestartUnsafe {
		return errors.New("the server has damaged data, and may not start again if it is stopped: see raftbank status")
	}
	if f.unreliable != "" {
		return fmt.Errorf("server %s %s", f.server, f.unreliable)
	}
	return nil
}

func (f *snapshot) serving() error {
	switch {
	case f == nil:
		return fmt.Errorf("the server has not responded for %v: it is still reading its log, or its disk is stalled", snapshotTimeout)
	case f.stalled != "":
		return fmt.Errorf("server %s has paused: %s", f.server, f.stalled)
	case f.Metrics == nil && f.learner:
		return errors.New("the server belongs to a new cluster and is waiting for the split to start: run raftbank grow")
	case f.Metrics == nil:
		return errors.New("the server is waiting for other servers: see its log")
	case f.NotServing != "":
		return fmt.Errorf("server %s: %s", f.server, f.NotServing)
	}
	return nil
}

// snapshot copies the server's current state.
func (l *loop) snapshot() *snapshot {
	n := l.node
	f := &snapshot{server: n.me.ID, disk: l.disk, dataBytes: n.diskBytes, unreached: n.net.Unreached()}
	if r := l.server.Replica(); r != nil {
		f.Metrics = r.Metrics()
		f.written = l.server.Log().Written().Bytes
		f.checkpoint = l.server.Store().Last().Index
		f.filter = l.server.Store().Filter()
		f.ownAlarm = r.Group.OwnAlarm()
		f.unreliable = n.readiness.reason()
		f.unindexed = n.search.behind(r)
		n.addNetworkCounters(f.Counters)
		f.Throttled["waiting_requests"] = n.front.inbox.refused.Load()
		f.longestTurn = l.turns.longest(time.Now())
	}
	if repairs := l.server.Repairs(); repairs.Stalled {
		f.stalled = repairs.Text
	}
	f.learner = n.isLearner(f.Metrics)
	f.storage = l.server.Storage()
	f.lossSinceNs = n.loss.since()
	return f
}

// Describe implements prometheus.Collector. It sends no descriptors, which makes this an unchecked
// collector, because the set of metrics depends on the server's state.
func (m *Monitor) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m *Monitor) Collect(to chan<- prometheus.Metric) {
	m.writes.Collect(to)
	f, s := m.requestSnapshot(), metricSink{to}
	s.gauge("serving", "1 if the server is participating in its cluster. If 0, /readyz gives the reason.", flag(f.serving() == nil))
	if f == nil {
		return
	}
	s.gauge("learner", "1 if the server belongs to a new cluster and the split has not happened yet.", flag(f.learner))
	s.gauge("possible_loss_since_timestamp_seconds", "Unix time after which acknowledged payments may be lost, or 0. It is reported for 24 hours, or until a restart.", float64(f.lossSinceNs)/1e9)
	s.unreached(f.unreached)
	s.storage(f.storage)
	if f.disk.TotalBytes > 0 {
		s.gauge("disk_size_bytes", "Total size of the disk that stores the server's data.", float64(f.disk.TotalBytes))
		s.gauge("disk_free_bytes", "Free space on the disk that stores the server's data. New transfers are rejected below 5% or 2 GiB, whichever is smaller.", float64(f.disk.AvailBytes))
	}
	if f.Metrics == nil {
		return
	}
	s.gauge("leads", "1 if the server is the leader of its cluster.", flag(f.RoleText() == "leader"))
	if !f.learner { // its cluster does not exist yet, which must not look like an outage
		s.gauge("has_leader", "1 if the server knows the current leader of its cluster.", flag(f.Leader != 0))
		s.transfers(f.Outcomes)
	}
	s.placement(&f.Placement)
	s.gauge("data_bytes", "Size of the server's data directory.", float64(f.dataBytes))
	s.gauge("state_bytes", "Estimated memory that the cluster's accounts and holds take.", float64(f.StateBytes))
	s.gauge("state_limit_bytes", "Memory for accounts and holds beyond which this server, as leader, refuses new ones; 0 if there is no limit.", float64(f.StateLimitBytes))
	s.gauge("id_filter_bytes", "Memory that the filter of text ids and random UUIDs takes.", float64(f.filter.UsedBytes))
	s.gauge("id_filter_limit_bytes", "Memory that the id filter may take. Unless index_filter_mib is set, it falls as accounts and holds grow.", float64(f.filter.LimitBytes))
	s.gauge("id_filter_needed_bytes", "Limit that the id filter needs to keep payments at full speed: 2 bytes per text id or random UUID that has left the window of recent ids.", float64(f.filter.NeededBytes))
	s.gauge("revocations", "Revoked token ids and names that take up space in the cluster's list of at most 1,000.", float64(f.Revocations))
	s.gauge("term", "Current Raft term, as seen by this server.", float64(f.Term))
	s.gauge("commit_index", "Index of the latest log entry that the server knows to be committed.", float64(f.Commit))
	s.gauge("applied_index", "Index of the latest log entry that the server has applied.", float64(f.Applied))
	s.gauge("checkpoint_index", "Index of the latest log entry included in the server's checkpoint.", float64(f.checkpoint))
	s.gauge("search_lag_rows", "Rows of the history that the search index does not cover yet.", float64(f.unindexed))
	s.gauge("queue_items", "Transfers and other items that are queued for the log or being replicated; 0 on followers.", float64(f.Queued))
	s.gauge("queue_bytes", "Bytes that are queued for the log or being replicated.", float64(f.Bytes))
	s.gauge("prepared_transfers", "Cross-shard transfers that are prepared but not yet finished.", float64(f.Prepared))
	s.gauge("oldest_prepared_seconds", "Time since the leader first saw the oldest prepared transfer; 0 on followers.", float64(f.OldestMs)/1000)
	s.gauge("due_holds", "Holds that are past their expiry time but have not ended yet, counted up to 8192.", float64(f.DueHolds))
	s.gauge("time_ahead_seconds", "How far the cluster's time is ahead of its servers' clocks; 0 up to 5 s, and on followers.", float64(f.TimeAheadNs)/1e9)
	s.gauge("clock_jump_seconds", "How far the server's wall clock has jumped without being followed yet; negative for a jump back.", float64(f.ClockJumpNs)/1e9)
	s.gauge("last_backup_timestamp_seconds", "Unix time of the bank's last backup, or 0 if there is none.", float64(f.Marks.Backup.TimeNs)/1e9)
	s.gauge("format_level", "Format level of the cluster's log. It is raised by raftbank upgrade finish.", float64(f.Marks.Level))
	s.counter("log_written_bytes_total", "Bytes written to the log.", float64(f.written))
	s.gauge("longest_turn_seconds", "Longest turn of the event loop in the last two minutes, including its write to the log. All requests wait during a turn.", f.longestTurn.Seconds())
	s.gauge("stalled_read_seconds", "Duration of a read of the history, the id index or the search index that has taken at least 2 seconds within the last two minutes, or 0.", float64(f.StalledReadMs)/1000)
	for name, n := range f.Throttled {
		s.counter("throttled_total", "Requests that were delayed or refused because a quota, or their token's share of it, was used up.", float64(n), "quota", name)
	}
	for name, raised := range f.Alarms {
		s.gauge("alarm", "1 if the alarm is raised. Run raftbank status for recovery steps.", flag(raised), "alarm", name)
	}
	for name, n := range f.Counters {
		s.counter("events_total", "Events since the server started. These are the counters shown by raftbank status -o json.", float64(n), "event", name)
	}
	for _, p := range f.Peers {
		if f.RoleText() == "leader" {
			s.gauge("follower_behind_entries", "Committed log entries that a follower has not acknowledged. Reported only by leaders.", float64(p.Behind), "follower", p.Server.String())
		}
		if p.Heard {
			s.gauge("clock_ahead_seconds", "How far this server's clock is ahead of another server's. Followers measure only against their leader.", float64(p.AheadNs)/1e9, "of", p.Server.String())
		}
	}
}

func (s metricSink) transfers(ends []replica.OutcomeCount) {
	for _, e := range ends {
		kind := "intra"
		if e.Cross {
			kind = "cross"
		}
		s.counter("transfers_total", "Transfers and holds applied since the server started, by kind, outcome and abort reason. Every replica of a cluster counts each of them.",
			float64(e.Count), "kind", kind, "outcome", e.Outcome, "reason", e.Reason)
	}
}

// A metricSink sends metrics to a Prometheus collection.
type metricSink struct{ to chan<- prometheus.Metric }

// gauge emits a gauge. labels alternates names and values.
func (s metricSink) gauge(name, help string, value float64, labels ...string) {
	s.emit(prometheus.GaugeValue, name, help, value, labels)
}

func (s metricSink) counter(name, help string, value float64, labels ...string) {
	s.emit(prometheus.CounterValue, name, help, value, labels)
}

func (s metricSink) emit(kind prometheus.ValueType, name, help string, value float64, labels []string) {
	var names, values []string
	for i := 0; i < len(labels); i += 2 {
		names, values = append(names, labels[i]), append(values, labels[i+1])
	}
	s.to <- prometheus.MustNewConstMetric(prometheus.NewDesc("raftbank_server_"+name, help, names, nil), kind, value, values...)
}

func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
