package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/invariant"
)

const (
	// defaultJobBytes is less than the smallest step of a Checkpointer, so each step yields a Job.
	// The end of that Job triggers the next step, so an idle server does not wait for ticks.
	defaultJobBytes = 128 << 10
	// maxReadyJobs limits the encoded pages that wait for the disk, as a multiple of
	// Options.JobBytes: 4 MiB by default.
	maxReadyJobs = 32
)

// runningCheckpoint is a checkpoint between Begin and the end of its last Job.
type runningCheckpoint struct {
	to     Checkpoint
	frozen *ledger.Frozen
	tail   []byte // the rows after the last full block of the history
	bytes  uint64 // of the pages that were given to jobs
	job    *Job   // the job that is running, or nil
	// compressor is nil below compressLevel.
	compressor *pageCompressor
	// compactsTable makes the last job remove the earlier checkpoints from the table's files.
	compactsTable bool
}

// Busy reports whether a checkpoint is under way.
func (s *Store) Busy() bool { return s.running != nil }

// Begin starts a checkpoint of the current state. segment is the result of Log.SegmentFor for the
// last applied entry. No other checkpoint may be in progress.
func (s *Store) Begin(segment uint64) error {
	invariant.Check(!s.Busy(), "one checkpoint at a time")
	if err := s.settings.failure(); err != nil {
		return err // Apply may have missed a row
	}
	if err := s.history.writeOut(); err != nil {
		return err
	}
	s.history.start.begin(s.state)
	f := s.state.Freeze()
	to := Checkpoint{raftlog.Start{Index: f.Index, Term: f.Term, Segment: segment}, f.Rows}
	s.running = &runningCheckpoint{to: to, frozen: f, tail: s.history.end().tail}
	if ledger.SavedLevel(f.Head()) >= compressLevel {
		s.running.compressor = new(pageCompressor)
	}
	return nil
}

// Step continues the checkpoint by about n pages of accounts, or fewer if they are large or the disk
// is behind. If it returns a Job, it returns no other until Done has been called for that one.
func (s *Store) Step(n int) *Job {
	if s.options.Table == nil {
		if f, offset := s.history.last(); f != nil {
			s.writeBack.step(s.history.written, f, offset)
		}
	}
	c := s.running
	if c == nil {
		return nil
	}
	jobBytes := cmp.Or(s.options.JobBytes, defaultJobBytes)
	roomBytes := maxReadyJobs*jobBytes - c.frozen.ReadyBytes()
	roomPages := (roomBytes + ledger.PlainPageBytes - 1) / ledger.PlainPageBytes
	encoded := c.frozen.Step(min(n, roomPages))
	switch {
	case c.job != nil:
		return nil
	case c.frozen.ReadyBytes() >= jobBytes:
		invariant.Sometimes("storage: wrote a checkpoint in several jobs")
		c.job = s.pagesJob()
	case encoded:
		c.job = s.lastJob()
	}
	return c.job
}

// pagesJob returns a job that stages the pages that are ready.
func (s *Store) pagesJob() *Job {
	c := s.running
	c.bytes += uint64(c.frozen.ReadyBytes())
	return &Job{store: s, to: c.to, pages: c.frozen.Take(), bytes: c.bytes, compressor: c.compressor}
}

// lastJob returns a job that also makes the checkpoint durable.
func (s *Store) lastJob() *Job {
	c := s.running
	j := s.pagesJob()
	j.files, j.newFiles = s.history.takeUnsynced()
	j.level = ledger.SavedLevel(c.frozen.Head())
	j.indexed = min(c.to.Rows, s.index.state.indexed)
	j.compactsTable = c.compactsTable
	j.rest = []pendingKeys{
		s.settings.save(c.to.Rows),
		s.refunds.save(s.history.Len()),
		s.checkpointKeys(c.to, c.tail, c.frozen.Head()),
	}
	return j
}

// Done records that a Job's Run has returned nil.
func (s *Store) Done(j *Job) {
	invariant.Check(s.Busy() && j == s.running.job, "the job is the one under way")
	s.running.job = nil
	if !j.Last() {
		return
	}
	s.running = nil
	s.last = j.to
	s.history.start.durable(j.indexed)
	s.settings.saved()
	s.refunds.saved()
	s.packer.cover(j.to.Rows, j.level)
}

// pendingKeys adds keys to a batch, in any order. It reads only data that no longer changes, so a
// Job can do this work outside the event loop.
type pendingKeys func(*Batch)

// Job is a part of a checkpoint that does disk I/O. It may run on any goroutine.
type Job struct {
	store *Store // the job uses only its immutable fields
	to    Checkpoint
	pages []ledger.Page
	bytes uint64 // of the checkpoint's pages, up to and including these, before compression
	// compressor is nil if the pages are stored plain.
	compressor *pageCompressor

	// Only the last job of a checkpoint has these.
	rest     []pendingKeys  // all keys except those of pages
	files    []*historyFile // history files to sync
	newFiles bool           // whether the history's directory must be synced too
	level    uint32         // the format level of the checkpoint
	indexed  uint64         // as indexState.indexed
	// compactsTable is as in runningCheckpoint.
	compactsTable bool
}

// Last reports whether the checkpoint is durable once this job has run.
func (j *Job) Last() bool { return j.rest != nil }

// Run performs the job, once. After an error the state of the disk is unknown, and the process must exit.
func (j *Job) Run() error {
	table := j.store.table
	if j.compressor != nil {
		j.compressor.compress(j.pages)
	}
	if !j.Last() {
		return table.Stage(j.batch())
	}
	if err := j.syncFiles(); err != nil {
		return err
	}
	if err := table.Stage(j.batch()); err != nil {
		return err
	}
	if err := table.Commit(); err != nil {
		return err
	}
	if t, ok := table.(leveledTable); ok {
		if err := t.raiseFormat(j.level); err != nil {
			return err
		}
	}
	// Record the checkpoint in CHECKPOINT before the log is compacted, so that checkDurable can
	// detect its loss.
	body := binary.LittleEndian.AppendUint64(nil, j.to.Index)
	if err := j.store.dir.Write(j.store.inDir(durableName), durableMagic, body); err != nil {
		return err
	}
	if t, ok := table.(*pebbleTable); ok && j.compactsTable {
		return t.compact(checkpointKey)
	}
	return nil
}

// batch returns the job's keys in ascending order, each once. Those of pages sort before all others.
func (j *Job) batch() Batch {
	b := make(Batch, 0, len(j.pages))
	for _, p := range j.pages {
		b.Set(pageKey(nil, p.Number), p.Data)
	}
	for _, add := range j.rest {
		add(&b)
	}
	slices.SortFunc(b, func(p, q Pair) int { return bytes.Compare(p.Key, q.Key) })
	return slices.CompactFunc(b, func(p, q Pair) bool { return bytes.Equal(p.Key, q.Key) })
}

func (j *Job) syncFiles() error {
	for _, f := range j.files {
		if err := f.SyncData(); err != nil {
			return fmt.Errorf("sync the history in %s: %w (this server must stop)", j.store.path, err)
		}
	}
	if j.newFiles {
		if err := datadir.SyncDir(j.store.dir.FS(), j.store.path); err != nil {
			return err
		}
	}
	return nil
}

// Checkpoint returns the checkpoint of which the job is a part.
func (j *Job) Checkpoint() Checkpoint { return j.to }
