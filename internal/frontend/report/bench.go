package report

import "raftbank/client"

// Bench is the result of one benchmark run. A nil pointer means that the value was not measured.
type Bench struct {
	System   string            `json:"system"` // raftbank, or a peer
	Started  string            `json:"started"`
	Config   BenchConfig       `json:"config"`
	Versions map[string]string `json:"versions"`
	Machine  BenchMachine      `json:"machine"`

	Seconds     float64           `json:"seconds"`               // length of the measured window
	Interrupted bool              `json:"interrupted,omitempty"` // the window ended before its time, and nothing was checked
	Committed   int               `json:"committed"`
	Aborted     map[string]int    `json:"aborted"` // by reason
	Unavailable int               `json:"unavailable"`
	Shed        int               `json:"shed"` // unavailable because they exceeded --queue
	Unknown     int               `json:"unknown"`
	Undrained   int               `json:"undrained"` // unavailable or unknown because they were not answered in time
	TPS         float64           `json:"tps"`       // committed transfers per second that were answered in the window
	LatencyUs   LatencyUs         `json:"latency_us"`
	Kinds       []KindPerformance `json:"kinds"` // intra, cross, read, authorization

	Causes       map[string]int `json:"causes"`                  // unavailable and unknown transfers, by cause
	FirstFailure string         `json:"first_failure,omitempty"` // the explanation of the first of them

	CPUUsPerTransfer     BenchCPU `json:"cpu_us_per_transfer"`
	RSSBytes             *uint64  `json:"rss_bytes"` // of all servers together, at the end of the window
	ClientRSSBytes       *uint64  `json:"client_rss_bytes"`
	DiskBytesPerTransfer *float64 `json:"disk_bytes_per_transfer"` // written by all servers
	LogBytesPerTransfer  *float64 `json:"log_bytes_per_transfer"`  // written to the Raft logs
	SyncsPerTransfer     *float64 `json:"syncs_per_transfer"`      // fsync and fdatasync of all servers

	PeakRSSBytes           *uint64  `json:"peak_rss_bytes"`            // of the largest server
	StoredBytesPerTransfer *float64 `json:"stored_bytes_per_transfer"` // with all indexes, without the logs
	RestartMs              *float64 `json:"restart_ms"`                // from killing all servers until the bank serves again

	NameMissShare *float64 `json:"name_miss_share"` // of the shop workload's name lookups, from 0 to 1

	ConservationOK *bool  `json:"conservation_ok"`
	HashesOK       *bool  `json:"hashes_ok"`
	CheckNote      string `json:"check_note,omitempty"`

	Stretches    []BenchStretch  `json:"stretches"` // one for every --stretch committed transfers
	Timeline     []BenchSlice    `json:"timeline"`
	Distribution []BenchQuantile `json:"distribution"` // of transfers
	// ReadDistribution is the distribution of the latency of reads.
	ReadDistribution []BenchQuantile `json:"read_distribution,omitempty"`

	Error *client.Error `json:"error,omitempty"`
}

// BenchConfig describes the load and the bank under test.
type BenchConfig struct {
	Clients      int     `json:"clients"`
	Batch        int     `json:"batch"`
	InFlight     int     `json:"in_flight"` // requests that each client has open
	DurationMs   int64   `json:"duration_ms"`
	WarmupMs     int64   `json:"warmup_ms"`
	CrossPercent *int    `json:"cross_percent"` // null if accounts are paired at random
	Skew         float64 `json:"skew"`          // exponent of Zipf's law; 0: uniform
	Hot          int     `json:"hot"`           // hot accounts, one of which every transfer touches
	ReadsPercent int     `json:"reads_percent"`
	Rate         float64 `json:"rate"`     // transfers due per second; 0: closed loop
	Queue        int     `json:"queue"`    // requests that wait for a caller, at most; 0: no bound
	DrainMs      int64   `json:"drain_ms"` // time for late answers
	Seed         uint64  `json:"seed"`
	DeadlineMs   int64   `json:"deadline_ms"`

	Workload  string `json:"workload"`   // plain, shop, sales or cards
	IDs       string `json:"ids"`        // ordered, uuid or text
	Customers int    `json:"customers"`  // of the shop and cards workloads
	NameCache string `json:"name_cache"` // of the shop workload: warm or cold
	Transfers int    `json:"transfers"`  // after which the run ends; 0: only the duration ends it
	HTTP      bool   `json:"http"`       // instead of the Go client

	Shards         int    `json:"shards"`
	Replicas       int    `json:"replicas"`
	Accounts       uint64 `json:"accounts"`
	OpeningBalance uint64 `json:"opening_balance"`
	Spawned        bool   `json:"spawned"`
	ServerProcs    int    `json:"server_procs"`    // GOMAXPROCS of spawned servers; 0: not set
	LogSegmentMiB  int    `json:"log_segment_mib"` // size of a spawned server's log files; 0: not known
}

// BenchMachine describes the machine on which the benchmark ran.
type BenchMachine struct {
	CPU         string   `json:"cpu"`
	Cores       int      `json:"cores"`
	MemoryBytes uint64   `json:"memory_bytes"`
	System      string   `json:"system"`  // operating system, its release, architecture
	Load1m      *float64 `json:"load_1m"` // load average when the run began
}

// BenchCPU is CPU time in microseconds per committed transfer.
type BenchCPU struct {
	Servers *float64 `json:"servers"` // all replicas of all shards
	Client  *float64 `json:"client"`
}

// BenchSlice is one slice of the measured window.
type BenchSlice struct {
	AtMs      int64   `json:"at_ms"` // its end, since the window began
	TPS       float64 `json:"tps"`   // committed
	Failed    int     `json:"failed"`
	P50Us     int64   `json:"p50_us"`
	P99Us     int64   `json:"p99_us"`
	Committed int     `json:"committed"`

	Reads       int   `json:"reads"` // answered
	ReadsFailed int   `json:"reads_failed"`
	ReadP50Us   int64 `json:"read_p50_us"`
	ReadP99Us   int64 `json:"read_p99_us"`
}

// BenchStretch is a part of the measured window in which a fixed number of transfers committed.
type BenchStretch struct {
	Committed    int      `json:"committed"` // at its end, since the window began
	TPS          float64  `json:"tps"`
	Failed       int      `json:"failed"`
	MaxUs        int64    `json:"max_us"`         // latency of the slowest request
	ServerCPUUs  *float64 `json:"server_cpu_us"`  // per transfer, of all servers
	PeakRSSBytes *uint64  `json:"peak_rss_bytes"` // of the largest server
}

// BenchQuantile is one point of the latency distribution.
type BenchQuantile struct {
	Percent float64 `json:"percent"`
	Us      int64   `json:"us"`
}
