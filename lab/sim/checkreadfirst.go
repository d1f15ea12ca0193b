package sim

import (
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A leader must not answer or propose anything before a job has read the old rows that it needs
// (docs/internals/protocol/reads.md). Otherwise one block that is damaged on all replicas would
// stop the shard. This checker needs no damage: it watches every read of a leader's event loop.
//
// A row counts as old if it was on disk when the leader was last idle. Everything that the leader
// does now has begun since then, so a job must have read the row since then too. Newer rows may have
// left the memory while a request waited.

// readWatch watches the reads of one replica.
type readWatch struct {
	s       *server
	history ledger.DiskHistory
	inLoop  bool            // the event loop is running, and not a checker
	term    uint64          // in which the replica was last idle as leader, or 0
	version shard.Version   // of the placement table then
	old     uint64          // the number of rows that were on disk then
	read    map[uint64]bool // the positions that jobs have read since
}

// watchReads begins to watch the server's new replica.
func (s *server) watchReads() {
	w := &readWatch{s: s, read: map[uint64]bool{}}
	s.readWatch = w
	s.machine.State().Intercept(func(h ledger.History, x ledger.Index) (ledger.History, ledger.Index) {
		w.history = h.(ledger.DiskHistory)
		return watchedHistory{h, w}, watchedIndex{x, x.(ledger.DiskIndex), w}
	})
}

// inEventLoop runs a step of the event loop, whose reads are checked.
func (s *server) inEventLoop(step func()) {
	if w := s.readWatch; w != nil {
		w.inLoop = true
		defer func() { w.inLoop = false }()
	}
	step()
}

// noteIfIdle is called whenever the event loop waits for input.
func (s *server) noteIfIdle() {
	if s.machine == nil || !s.machine.Idle() {
		return
	}
	w := s.readWatch
	w.term = s.machine.Group.Term()
	w.version = s.machine.State().Version()
	w.old = w.history.FirstInMemory()
	clear(w.read)
}

// check is called for each row that is read outside a job.
func (w *readWatch) check(position uint64) {
	if !w.inLoop || position >= w.old {
		return
	}
	s := w.s
	if s.readWatch != w || s.machine == nil || !s.machine.Group.IsLeader() {
		return
	}
	// After an election or a split, a leader reads the votes of all prepared transfers.
	if s.machine.Group.Term() != w.term || s.machine.State().Version() != w.version {
		return
	}
	if w.read[position] {
		s.w.count("bank", "old rows that a leader read again after a job", 1)
		return
	}
	// A FINISH never waits. The hold that its forced capture releases was read before the vote, which may
	// have been under another leader.
	stack := shortStack()
	if strings.Contains(stack, "lowerLinkedHold") && strings.Contains(stack, "finishVote") {
		return
	}
	s.w.fail(CheckReadFirst, "%s leads, and reads the old row %d in its event loop, but no job has read it first\n%s", s.name(), position, stack)
}

// watchedHistory is the history of the event loop. Its Raw is not watched: only the settings index
// uses it there, to catch up in the background.
type watchedHistory struct {
	ledger.History
	watch *readWatch
}

func (h watchedHistory) Read(position uint64, r *ledger.Row) {
	h.watch.check(position)
	h.History.Read(position, r)
}

func (h watchedHistory) FirstInMemory() uint64 { return h.watch.history.FirstInMemory() }

func (h watchedHistory) Snapshot() ledger.History {
	return watchedSnapshot{h.watch.history.Snapshot(), h.watch}
}

func (h watchedHistory) Renew(snapshot ledger.History) { h.watch.history.Renew(unwatched(snapshot)) }

func (h watchedHistory) Uncache(snapshot ledger.History) {
	h.watch.history.Uncache(unwatched(snapshot))
}

// watchedSnapshot is the history of a job.
type watchedSnapshot struct {
	ledger.History
	watch *readWatch
}

func unwatched(snapshot ledger.History) ledger.History { return snapshot.(watchedSnapshot).History }

func (h watchedSnapshot) Read(position uint64, r *ledger.Row) {
	h.History.Read(position, r)
	h.watch.read[position] = true // not reached if the block is damaged
}

// watchedIndex is the id index. It reads the row of an id that it finds on disk, to confirm it.
type watchedIndex struct {
	ledger.Index
	disk  ledger.DiskIndex
	watch *readWatch
}

func (x watchedIndex) Get(id ledger.TransferID) (uint64, bool) {
	onDisk := x.disk.Locate(id).Search != nil
	position, found := x.Index.Get(id)
	if onDisk && found {
		x.watch.check(position)
	}
	return position, found
}

func (x watchedIndex) Locate(id ledger.TransferID) ledger.Location {
	at := x.disk.Locate(id)
	if search := at.Search; search != nil {
		at.Search = func(snapshot ledger.History) (uint64, bool) { return search(unwatched(snapshot)) }
	}
	return at
}
