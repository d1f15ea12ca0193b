package eventloop

import (
	"fmt"

	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/storage/store"
)

// stall is the state of a server that has met a damaged block while it was loading or changing its
// state. An entry may be half applied, so the replica is discarded. Until the block is repaired,
// the server only exchanges blocks with its peers and accepts them from a backup. It then starts
// again from its checkpoint. To Raft, this is a crash and a restart.
type stall struct {
	damage *store.HistoryDamage
	// dirty is set if a replica may have changed the store, which must then be reopened.
	dirty bool
}

// stallOnPanic stalls the server if a panic was caused by damage to the history. Other panics pass
// through. Every entry point that may read the history defers it.
func (s *Server) stallOnPanic() {
	if v := recover(); v != nil && !s.stallOn(v, true) {
		panic(v)
	}
}

// stallOn stalls the server if an error or a recovered panic is damage to the history, and reports
// whether it did.
func (s *Server) stallOn(failure any, dirty bool) bool {
	damage, ok := store.AsHistoryDamage(failure)
	if !ok {
		return false
	}
	s.repairs.stall = &stall{damage: damage, dirty: dirty}
	s.out = replica.Output{}
	if s.replica != nil {
		s.out = s.replica.Abandon(s.Waiting().Text)
	}
	s.replica = nil
	s.bootstrapper = nil
	s.fetched = false
	s.event(raftgroup.LevelWarn, "this server pauses until its history is repaired", "file", damage.File,
		"first_row", damage.Rows.First, "last_row", damage.Rows.End-1)
	s.next = (*Server).unloaded
	return true
}

// unloaded notifies the host that the replica is gone, and then sends the replica's last replies to
// its waiting clients.
func (s *Server) unloaded() (Step, error) {
	s.next = func(s *Server) (Step, error) { return s.flush((*Server).stalled) }
	return Step{Do: Unloaded}, nil
}

// stalled is the turn of a stalled server.
func (s *Server) stalled() (Step, error) {
	s.out = replica.Output{Sends: s.notReadyReplies}
	s.notReadyReplies = nil
	return s.flush((*Server).resume)
}

// resume ends a stall once its block is repaired and nothing uses the store's files.
func (s *Server) resume() (Step, error) {
	if s.ticks.stopping > 0 {
		return Step{Do: Stop}, nil
	}
	r := s.repairs
	rows := r.stall.damage.Rows
	progress := r.exchange.Progress(rows)
	switch {
	case s.filesInUse():
	case progress.Done:
		return s.reload()
	case rows.End > s.store.Last().Rows && rows != r.replayed:
		// The rows are after the checkpoint, so a replay writes them again. Try that only once,
		// because the disk may keep failing at that place.
		r.replayed = rows
		return s.reload()
	}
	s.next = (*Server).stalled
	return Step{Do: Wait}, nil
}

// readAgain rereads the block on which a server without peers has stalled. If the read error was
// transient, that ends the stall without a backup.
func (s *Server) readAgain() error {
	if s.repairs.stall == nil || len(s.cluster.Servers) > 1 {
		return nil
	}
	_, err := s.store.Copy(s.repairs.stall.damage.Rows)
	return err
}

// reload starts the server again from its checkpoint, and remembers the damage that is left.
func (s *Server) reload() (Step, error) {
	if s.repairs.stall.dirty {
		damage := s.store.Damage()
		if err := s.Close(); err != nil {
			return Step{}, fmt.Errorf("close the state after a repair: %w", err)
		}
		if err := s.openFiles(); err != nil {
			return Step{}, err
		}
		for _, rows := range damage {
			s.store.Suspect(rows)
		}
	}
	s.repairs.stall = nil
	return s.start()
}
