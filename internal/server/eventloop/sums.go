package eventloop

import (
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/sumstore"
)

// sums has the stored sums of reports. They outlive a replica, because an installed checkpoint or a
// repair has the same rows.
type sums struct {
	store   *sumstore.Store
	failing bool // the last write failed, and that has been logged
}

// tickSums tells the store whether the disk is full, and logs when its writes begin to fail.
func (s *Server) tickSums() {
	s.sums.store.SetDiskFull(s.replica.Group.DiskNearlyFull())
	err := s.sums.store.Failure()
	if err != nil && !s.sums.failing {
		s.event(raftgroup.LevelWarn, "cannot store the sums for reports; reports stay correct, but become slower", "err", err)
	}
	s.sums.failing = err != nil
}
