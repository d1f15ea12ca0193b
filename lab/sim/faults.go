package sim

import (
	"slices"
)

// fault is a kind of fault, by the name that people enable it with.
type fault string

const (
	faultKill       fault = "kill"
	faultPower      fault = "power"
	faultStop       fault = "stop"
	faultPause      fault = "pause"
	faultLeaders    fault = "leaders-pause"
	faultBankPause  fault = "bank-pause"
	faultStarve     fault = "starve"
	faultDiskCrash  fault = "crash-io"
	faultStep       fault = "crash-step"
	faultShardKill  fault = "shard-kill"
	faultShard      fault = "shard-power"
	faultBankKill   fault = "bank-kill"
	faultBank       fault = "bank-power"
	faultFetch      fault = "fetch-kill"
	faultHandOver   fault = "hand-over"
	faultLoss       fault = "loss"
	faultDelay      fault = "delay"
	faultDuplicate  fault = "duplicate"
	faultCorrupt    fault = "corrupt"
	faultReset      fault = "reset"
	faultPartition  fault = "partition"
	faultOneWay     fault = "one-way"
	faultIsolate    fault = "isolate"
	faultStrand     fault = "strand"
	faultRing       fault = "ring"
	faultBridge     fault = "bridge"
	faultFlap       fault = "flap"
	faultSwizzle    fault = "swizzle"
	faultClog       fault = "clog"
	faultFsync      fault = "fsync-error"
	faultSlowFsync  fault = "slow-fsync"
	faultSlowDisk   fault = "slow-disk"
	faultRead       fault = "read-error"
	faultWrite      fault = "write-error"
	faultFull       fault = "disk-full"
	faultScarce     fault = "scarce"
	faultNoFiles    fault = "no-files"
	faultBitFlip    fault = "bit-flip"
	faultLastBlock  fault = "last-block"
	faultTruncate   fault = "truncate"
	faultZero       fault = "zero"
	faultMissing    fault = "missing"
	faultMisdirect  fault = "misdirect"
	faultStale      fault = "stale"
	faultMisread    fault = "misread"
	faultRollback   fault = "rollback"
	faultWipe       fault = "wipe"
	faultReplace    fault = "replace"
	faultReturn     fault = "return"
	faultMissed     fault = "missed-replace"
	faultReorder    fault = "reorder"
	faultSkew       fault = "skew"
	faultClock      fault = "clock-jump"
	faultBriefJump  fault = "brief-jump"
	faultClient     fault = "client-kill"
	faultCrashPoint fault = "crash-point"
	faultClientTime fault = "client-clock"
	faultSlowReader fault = "slow-reader"
	faultLies       fault = "lies"
	faultGarbage    fault = "garbage"
	faultLinger     fault = "linger"
	faultBeyond     fault = "beyond"
	faultPutBack    fault = "put-back"
	faultTorn       fault = "torn-copy"
	faultEmptied    fault = "emptied"
	faultAimed      fault = "at-split"
	faultBackups    fault = "backups"
	faultRot        fault = "rot"
	faultSlowJobs   fault = "slow-jobs"
	faultKeyFiles   fault = "key-files"
)

// FaultInfo describes a kind of fault.
type FaultInfo struct {
	Name string
	What string
	// strikes says that the nemesis causes it now and then; the others are there all the time, or never.
	strikes bool
}

// Faults lists the kinds of faults: processes, network, disks, clocks, clients.
func Faults() []FaultInfo {
	return []FaultInfo{
		{string(faultKill), "a server process is killed", true},
		{string(faultPower), "a server loses power: what was not synced may be gone, sector by sector", true},
		{string(faultStop), "a server is stopped in an orderly way, and hands over leadership", true},
		{string(faultPause), "a server stands still for up to 10 s", true},
		{string(faultLeaders), "the leaders of all shards stand still at once, for 0.2 to 1.2 s each", true},
		{string(faultBankPause), "all servers stand still at once, for 1 to 5 s", true},
		{string(faultStarve), "a server gets little of its processor for up to 10 s", true},
		{string(faultDiskCrash), "a server dies in the middle of a disk operation, power lost or not", true},
		{string(faultStep), "a server dies between two steps of a turn: taking input, writing, sending", true},
		{string(faultShardKill), "all servers of a shard are killed", true},
		{string(faultShard), "all servers of a shard lose power", true},
		{string(faultBankKill), "all servers are killed", true},
		{string(faultBank), "all servers lose power", true},
		{string(faultFetch), "a server that fetches a checkpoint, or the one it comes from, is killed or loses power", false},
		{string(faultHandOver), "a leader hands over", true},
		{string(faultLoss), "messages between servers are lost, up to 30 %", false},
		{string(faultDelay), "messages take up to 3 s more, and so overtake each other", false},
		{string(faultDuplicate), "messages between servers arrive two or three times", false},
		{string(faultCorrupt), "a byte of a frame is wrong", false},
		{string(faultReset), "a client's connection breaks, often in the middle of a frame", false},
		{string(faultPartition), "the bank, clients included, is cut in two", true},
		{string(faultOneWay), "one half does not hear the other", true},
		{string(faultIsolate), "one server is cut off", true},
		{string(faultStrand), "a leader is cut off from its peers and not from clients; some stand still or starve meanwhile", true},
		{string(faultRing), "every server reaches only its two neighbours", true},
		{string(faultBridge), "the bank is cut in two, and one server reaches both halves", true},
		{string(faultFlap), "a partition comes and goes many times", true},
		{string(faultSwizzle), "servers are cut off one after the other, and come back in another order", true},
		{string(faultClog), "a server's messages are slow in both directions", true},
		{string(faultFsync), "an fsync fails once and drops what it should have written; the next one says ok", true},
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
		{string(faultStale), "a sector of the log was never written, though its sync said ok", true},
		{string(faultMisread), "once, reading a sector of the log gives another one", true},
		{string(faultRollback), "a data directory is replaced by an older copy while the other servers live", true},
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
		{string(faultGarbage), "strangers send garbage: random bytes, oversized frames, sound frames with random content", false},
		{string(faultLinger), "when the faults are over, a minority of a shard's servers stays down, paused, cut off, flapping or slow", false},
		{string(faultBeyond), "one seed in sixteen goes beyond what is promised: any number of disks show damage", false},
		{string(faultPutBack), "a majority of a shard's directories, or all, are replaced by copies from different moments", false},
		{string(faultTorn), "all directories of the bank are replaced by copies that were taken one after the other", false},
		{string(faultEmptied), "all directories of a shard are emptied", false},
		{string(faultAimed), "with --splits: faults hit the parent and the new servers at the critical moments of a split", false},
		{string(faultBackups), "only if named: a backup begins every 400 ms, and some do not mark their cuts", false},
		{string(faultRot), "with --rot, or if named: different blocks of the history are damaged on all replicas", false},
		{string(faultSlowJobs), "only if named: some scans of the history take 0.5 to 4 s", false},
		{string(faultKeyFiles), "only if named: the list of revocations fills up, and servers start with new and old key files", false},
		{string(faultSlowDisk), "only if named: every fsync of some servers takes 0.1 to 0.25 s, for 15 s at a time", false},
	}
}

// visible says whether a fault leaves a disk with content that a checksum shows to be wrong.
func visible(f fault) bool {
	switch f {
	case faultBitFlip, faultTruncate, faultZero, faultMissing, faultMisdirect, faultStale:
		return true
	}
	return false
}

// noFaults names, alone, no fault at all.
const noFaults = "none"

// may says whether a kind of fault may happen.
func (o *Options) may(f fault) bool {
	return len(o.Faults) == 0 || slices.Contains(o.Faults, string(f))
}

// struck counts a fault.
func (w *world) struck(f fault) { w.count("fault", string(f), 1) }

// recovery counts how a server ended or came back after a fault.
func (w *world) recovery(what string) { w.count("recovery", what, 1) }
