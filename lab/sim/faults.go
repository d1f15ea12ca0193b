package sim

import (
	"slices"
)

// fault is a kind of fault. Its value is the name that --faults accepts.
type fault string

// Each comment names the real event that the fault imitates. The function Faults describes what the
// simulator does to inject it.
const (
	faultKill       fault = "kill"           // kill -9, or the kernel's OOM killer
	faultPower      fault = "power"          // a power failure or a kernel panic
	faultStop       fault = "stop"           // a planned restart
	faultPause      fault = "pause"          // a suspended or migrating virtual machine
	faultLeaders    fault = "leaders-pause"  // a stall of the busiest processes
	faultBankPause  fault = "bank-pause"     // a freeze of a host that runs all servers
	faultStarve     fault = "starve"         // an overloaded CPU
	faultDiskCrash  fault = "crash-io"       // a crash in the middle of a write or a sync
	faultStep       fault = "crash-step"     // a crash between, say, a write and its reply
	faultShardKill  fault = "shard-kill"     // a forced restart of one cluster
	faultShard      fault = "shard-power"    // a power failure in one rack
	faultBankKill   fault = "bank-kill"      // a forced restart of all servers
	faultBank       fault = "bank-power"     // a power failure in the data centre
	faultFetch      fault = "fetch-kill"     // a crash while a replica catches up
	faultHandOver   fault = "hand-over"      // a change of leader before maintenance
	faultLoss       fault = "loss"           // full send queues and dropped connections
	faultDelay      fault = "delay"          // congestion and retransmission
	faultDuplicate  fault = "duplicate"      // a message that is sent again
	faultCorrupt    fault = "corrupt"        // a faulty network card or faulty memory
	faultReset      fault = "reset"          // a proxy or firewall that drops a connection
	faultPartition  fault = "partition"      // a failed link between two sites
	faultOneWay     fault = "one-way"        // a firewall rule that blocks one direction
	faultIsolate    fault = "isolate"        // an unplugged cable
	faultStrand     fault = "strand"         // a failure of a cluster's internal network
	faultRing       fault = "ring"           // broken routes: each server sees other peers
	faultBridge     fault = "bridge"         // a partial partition
	faultFlap       fault = "flap"           // a loose cable or an unstable route
	faultSwizzle    fault = "swizzle"        // switches that restart one after another
	faultClog       fault = "clog"           // a saturated link
	faultFsync      fault = "fsync-error"    // a failed writeback, which Linux reports once
	faultSlowFsync  fault = "slow-fsync"     // a stalled disk or network volume
	faultSlowDisk   fault = "slow-disk"      // a worn or throttled disk
	faultRead       fault = "read-error"     // a transient device error during a read
	faultWrite      fault = "write-error"    // a transient device error during a write
	faultFull       fault = "disk-full"      // another program that fills the disk
	faultScarce     fault = "scarce"         // a bank that outgrows its machines
	faultNoFiles    fault = "no-files"       // exhausted file descriptors
	faultBitFlip    fault = "bit-flip"       // silent corruption of the medium
	faultLastBlock  fault = "last-block"     // corruption that looks like a torn write
	faultTruncate   fault = "truncate"       // an interrupted copy or a file system repair
	faultZero       fault = "zero"           // a file system that loses a file's blocks
	faultMissing    fault = "missing"        // a file that is deleted by mistake
	faultMisdirect  fault = "misdirect"      // firmware that writes to the wrong sector
	faultStale      fault = "stale"          // firmware that acknowledges a write and drops it
	faultMisread    fault = "misread"        // firmware that reads the wrong sector
	faultRollback   fault = "rollback"       // a machine that is restored from a snapshot
	faultWipe       fault = "wipe"           // a swapped disk, or a volume that is not mounted
	faultReplace    fault = "replace"        // an operator who replaces a failed server
	faultReturn     fault = "return"         // an old disk that is mounted again by mistake
	faultMissed     fault = "missed-replace" // an outage during a change of membership
	faultReorder    fault = "reorder"        // a careless edit of the configuration
	faultSkew       fault = "skew"           // clocks that are not synchronized
	faultClock      fault = "clock-jump"     // a clock that is set to the wrong date
	faultBriefJump  fault = "brief-jump"     // a bad time source that is soon corrected
	faultClient     fault = "client-kill"    // an application that crashes
	faultCrashPoint fault = "crash-point"    // a client crash at a chosen step of the protocol
	faultClientTime fault = "client-clock"   // a wrong date on an application's machine
	faultSlowReader fault = "slow-reader"    // an overloaded application
	faultLies       fault = "lies"           // a buggy or malicious client
	faultGarbage    fault = "garbage"        // a port scanner or a broken client
	faultLinger     fault = "linger"         // an outage that is not fixed soon
	faultBeyond     fault = "beyond"         // a bad batch of disks
	faultPutBack    fault = "put-back"       // a cluster that is restored from disk snapshots
	faultTorn       fault = "torn-copy"      // a restore from file copies of a running bank
	faultEmptied    fault = "emptied"        // a cluster that is redeployed without its volumes
	faultAimed      fault = "at-split"       // a failure at the worst moment of a split
	faultBackups    fault = "backups"        // frequent backups under load
	faultRot        fault = "rot"            // ageing disks
	faultLostBlock  fault = "lost-block"     // the same block fails on all disks of a cluster
	faultSums       fault = "sums"           // damaged or outdated derived files
	faultSlowJobs   fault = "slow-jobs"      // queries over a long history
	faultKeyFiles   fault = "key-files"      // a key rotation that has reached only some servers
)

// FaultInfo describes a kind of fault.
type FaultInfo struct {
	Name string
	What string
	// strikes is set if nemesis.strike injects the fault at random times. The other faults apply
	// throughout a run, or have their own schedule.
	strikes bool
}

// Faults lists the kinds of faults: processes, network, disks, clocks, clients.
func Faults() []FaultInfo {
	return []FaultInfo{
		{string(faultKill), "a server process is killed", true},
		{string(faultPower), "a server loses power: what was not synced may be gone, sector by sector", true},
		{string(faultStop), "a server is stopped in an orderly way, and hands over leadership", true},
		{string(faultPause), "a server is paused for up to 10 s", true},
		{string(faultLeaders), "the leaders of all shards are paused at once, for 0.2 to 1.2 s each", true},
		{string(faultBankPause), "all servers are paused at once, for 1 to 5 s", true},
		{string(faultStarve), "a server gets little CPU time for up to 10 s", true},
		{string(faultDiskCrash), "a server dies in the middle of a disk operation, power lost or not", true},
		{string(faultStep), "a server dies between two steps of a turn: taking input, writing, sending", true},
		{string(faultShardKill), "all servers of a shard are killed", true},
		{string(faultShard), "all servers of a shard lose power", true},
		{string(faultBankKill), "all servers are killed", true},
		{string(faultBank), "all servers lose power", true},
		{string(faultFetch), "a server that fetches a checkpoint, or the one it comes from, is killed or loses power", false},
		{string(faultHandOver), "a leader transfers its leadership", true},
		{string(faultLoss), "messages between servers are lost, up to 30 %", false},
		{string(faultDelay), "messages take up to 3 s more, and so overtake each other", false},
		{string(faultDuplicate), "messages between servers arrive two or three times", false},
		{string(faultCorrupt), "a byte of a frame is wrong", false},
		{string(faultReset), "a client's connection breaks, often in the middle of a frame", false},
		{string(faultPartition), "the bank, clients included, is cut in two", true},
		{string(faultOneWay), "messages between two halves of the bank arrive in only one direction", true},
		{string(faultIsolate), "one server is cut off", true},
		{string(faultStrand), "a leader is cut off from its peers and not from clients; some are also paused or starved", true},
		{string(faultRing), "every server reaches only its two neighbours", true},
		{string(faultBridge), "the bank is cut in two, and one server reaches both halves", true},
		{string(faultFlap), "a partition comes and goes many times", true},
		{string(faultSwizzle), "servers are cut off one after the other, and come back in another order", true},
		{string(faultClog), "a server's messages are slow in both directions", true},
		{string(faultFsync), "an fsync fails once and drops what it should have written; the next one succeeds", true},
		{string(faultSlowFsync), "fsync takes 0.1 to 10 s", true},
		{string(faultRead), "reading fails (EIO)", true},
		{string(faultWrite), "writing fails (EIO), after a part of it or none", true},
		{string(faultFull), "the disk is full (ENOSPC) for a while", true},
		{string(faultScarce), "only if named: disks are nearly full at times, and servers have memory for few accounts and holds", false},
		{string(faultNoFiles), "no file can be opened (EMFILE) for a while", true},
		{string(faultBitFlip), "a bit of the log flips", true},
		{string(faultLastBlock), "a bit flips in the last synced block of a log, often when the other copies are down", false},
		{string(faultTruncate), "a file is cut short", true},
		{string(faultZero), "a file is full of zeros", true},
		{string(faultMissing), "a file is gone", true},
		{string(faultMisdirect), "a sector of the log was written to the wrong place", true},
		{string(faultStale), "a sector of the log was never written, though its sync succeeded", true},
		{string(faultMisread), "once, reading a sector of the log gives another one", true},
		{string(faultRollback), "a data directory is replaced by an older copy while the other servers keep running", true},
		{string(faultWipe), "a disk is emptied", true},
		{string(faultReplace), "a server whose disk is lost gets an empty one, and is replaced", false},
		{string(faultReturn), "the directory that a replaced server had before is put back for a while", false},
		{string(faultMissed), "one of five servers is cut off until a replacement is done, and then two other disks are emptied", false},
		{string(faultReorder), "a server is restarted with the list bank_accounts in another order", false},
		{string(faultSkew), "servers' clocks differ by up to 10 h, and their ticks by 2 %", false},
		{string(faultClock), "a server's clock jumps by an hour to ten years, forward or back", true},
		{string(faultBriefJump), "the clocks of one, two or all servers jump by 5 s to a year, forward or back, and return within 3 s", false},
		{string(faultClient), "a client is killed", true},
		{string(faultCrashPoint), "a client dies at one of the crash points of a transfer", true},
		{string(faultClientTime), "clients with wrong clocks make ids of another year", false},
		{string(faultSlowReader), "a client does not read its answers for up to 10 s", true},
		{string(faultLies), "clients lie: forged, misdirected and outdated certificates, copied requests", false},
		{string(faultGarbage), "faulty clients send random bytes, oversized frames, and valid frames with random content", false},
		{string(faultLinger), "when the faults are over, a minority of a shard's servers stays down, paused, cut off, flapping or slow", false},
		{string(faultBeyond), "one seed in sixteen goes beyond what is promised: any number of disks show damage", false},
		{string(faultPutBack), "a majority of a shard's directories, or all, are replaced by copies from different moments", false},
		{string(faultTorn), "all directories of the bank are replaced by copies that were taken one after the other", false},
		{string(faultEmptied), "all directories of a shard are emptied", false},
		{string(faultAimed), "with --splits: faults hit the parent and the new servers at the critical moments of a split", false},
		{string(faultBackups), "only if named: a backup begins every 400 ms, and some do not mark their cuts", false},
		{string(faultRot), "with --rot, or if named: different blocks of the history are damaged on all replicas", false},
		{string(faultLostBlock), "only if named, and implies --rot: one block of the history is unreadable on all replicas for up to 8 s", false},
		{string(faultSums), "with --books: the stored sums for reports are damaged, mixed up or outdated, on any server", false},
		{string(faultSlowJobs), "only if named: some jobs take 0.5 to 16 s, or hang in one read of the history or the search index", false},
		{string(faultKeyFiles), "only if named: the list of revocations fills up, and servers start with new and old key files", false},
		{string(faultSlowDisk), "only if named: every fsync of some servers takes 0.1 to 0.25 s, for 15 s at a time", false},
	}
}

// isDetectableDamage reports whether f damages files in a way that a server can detect without its
// peers, unlike a wipe or a rollback.
func isDetectableDamage(f fault) bool {
	switch f {
	case faultBitFlip, faultTruncate, faultZero, faultMissing, faultMisdirect, faultStale:
		return true
	}
	return false
}

// noFaults disables all faults if it is the only element of Options.Faults.
const noFaults = "none"

// allowsFault reports whether the options permit a kind of fault.
func (o *Options) allowsFault(f fault) bool {
	return len(o.Faults) == 0 || slices.Contains(o.Faults, string(f))
}

// countFault counts one occurrence of a fault in the report. Call it where the fault takes effect,
// because many faults that are drawn are skipped, or cancelled before they hit anything.
func (w *world) countFault(f fault) { w.count("fault", string(f), 1) }

// faultCount returns how often a fault has occurred so far.
func (w *world) faultCount(f fault) int { return w.report.Counts["fault"][string(f)] }

// countRecovery counts one reaction to a fault in the report, such as "restored a checkpoint".
func (w *world) countRecovery(what string) { w.count("recovery", what, 1) }
