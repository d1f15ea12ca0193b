package eventloop

import (
	"cmp"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// recheckTicks is how often a damaged small file is read again, to see whether it is fixed: 5 s.
const recheckTicks = 100

// fileDamage is what a server knows about damage outside its history.
type fileDamage struct {
	log, index string // the damage to the Raft log and the id index that was last logged
	small      string // describes a small file that the server cannot repair, and the remedy
	repaired   uint64 // number of repaired files
	ticks      int
}

// fileCheck is the scrub.Source of the data directory's small files and the key file. The scrub
// checks them all in one step.
type fileCheck struct {
	dir *datadir.Dir
	key func() (damage, err error)

	done      bool
	damaged   []string
	keyDamage error
}

func (s *Server) newFileCheck() *fileCheck { return &fileCheck{dir: s.o.Dir, key: s.o.Scrub.KeyFile} }

// Size implements scrub.Source.
func (c *fileCheck) Size() (end, bytes uint64, err error) { return 1, 0, nil }

// Verify implements scrub.Source.
func (c *fileCheck) Verify(s scrub.Span, _ uint64) (_ scrub.Result, err error) {
	c.damaged, err = c.dir.DamagedFiles(scrub.Uncached{FS: c.dir.FS()})
	if err == nil && c.key != nil {
		c.keyDamage, err = c.key()
	}
	c.done = err == nil
	return scrub.Result{Next: s.To}, err
}

// repairFiles rewrites the files that a completed check has found damaged, and records the damage
// that remains.
func (s *Server) repairFiles(c *fileCheck) {
	if !c.done {
		return
	}
	remaining := ""
	if c.keyDamage != nil {
		remaining = c.keyDamage.Error()
	}
	for _, name := range c.damaged {
		if err := c.dir.Rewrite(name); err != nil {
			remaining = fmt.Sprintf("%s is damaged and cannot be written again: %v", c.dir.File(name), err)
			continue
		}
		s.noteRewritten(c.dir.File(name))
	}
	if remaining != "" && remaining != s.repairs.files.small {
		s.event(raftgroup.LevelError, "this server would not start again", "err", remaining)
	}
	s.repairs.files.small = remaining
}

func (s *Server) noteRewritten(file string) {
	s.repairs.files.repaired++
	s.event(raftgroup.LevelWarn, "rewrote a damaged file", "file", file)
}

// tickFileDamage rechecks a damaged small file, logs new damage to the id index, and lets the Group
// know whether damage makes this server unfit to lead.
func (s *Server) tickFileDamage() {
	d := &s.repairs.files
	d.ticks++
	if d.small != "" && d.ticks%recheckTicks == 0 {
		c := s.newFileCheck()
		verify := func(*ledger.Archive) { _, _ = c.Verify(scrub.Span{}, 0) } // the next check retries
		s.replica.Background(verify, func() { s.repairFiles(c) })
	}
	index := s.indexDamage()
	if index != "" && index != d.index {
		s.event(raftgroup.LevelError, "the id index is damaged: keep this server running, and see raftbank status for the remedy", "err", index)
	}
	d.index = index
	// Only a new checkpoint replaces a damaged log. While a split pauses checkpoints, the log
	// therefore stays damaged, and the split's learners may need it.
	paused, _ := s.replica.Group.CheckpointRules()
	s.replica.Group.SetDamaged(index != "" || d.log != "" && paused)
}

func (s *Server) indexDamage() string {
	if s.scrubber == nil || s.store == nil {
		return ""
	}
	return cmp.Or(s.scrubber.Status().IndexDamage, s.store.IndexDamage())
}

// followLogDamage logs when damage to the Raft log is found, and when it is gone.
func (s *Server) followLogDamage() {
	d := &s.repairs.files
	now := s.log.Damage()
	switch now {
	case d.log:
	case "":
		d.repaired++
		s.event(raftgroup.LevelInfo, "a checkpoint has replaced the damaged part of the raft log")
	default:
		s.event(raftgroup.LevelWarn, "the raft log is damaged; replacing that part with a checkpoint", "err", now)
	}
	d.log = now
}
