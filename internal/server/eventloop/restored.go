package eventloop

import (
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/restorepoint"
)

// If the servers of a bank were restored one by one, each waits here until the others confirm that
// they were restored from the same backup. While it waits, its bootstrapper answers only empty
// servers, so that they know that the cluster exists. It exchanges no probes with the others:
// servers from different backups have different founders, and their verdicts would make each other
// exit.

// loadRestorePoint sets up the comparison of backups if the bank was restored. It runs whenever a
// state is opened, because a new server learns of the restore only from a checkpoint.
func (s *Server) loadRestorePoint() error {
	ancestors := s.state.Ancestors()
	if len(ancestors) == 0 {
		return nil
	}
	name, confirmed, err := s.o.Dir.Restored()
	if err != nil {
		return err
	}
	point := restorepoint.Point{Ancestor: ancestors[len(ancestors)-1], Name: name}
	s.restore = restorepoint.New(restorepoint.Options{
		Server:   s.o.Replica.Server,
		Shard:    s.cluster.Shard,
		Own:      restorepoint.Claim{Point: point, Founders: s.founders, Confirmed: confirmed},
		Shards:   slices.Sorted(slices.Values(s.state.Table().Shards())),
		Topology: s.o.Replica.Topology,
	})
	return nil
}

// compareRestore is the turn of a server whose backup is not confirmed.
func (s *Server) compareRestore() (Step, error) {
	replies := slices.DeleteFunc(s.bootstrapper.Sends(), func(send raftgroup.Send) bool {
		return wire.TypeOf(send.Message) != wire.TypeProbeReply
	})
	s.out = replica.Output{Sends: append(replies, s.notReadyReplies...)}
	s.notReadyReplies = nil
	return s.flush((*Server).confirmRestore)
}

// confirmRestore continues with an ordinary start once all clusters agree.
func (s *Server) confirmRestore() (Step, error) {
	if s.ticks.stopping > 0 {
		return Step{Do: Stop}, nil
	}
	if len(s.restore.Awaited()) > 0 {
		s.next = (*Server).compareRestore
		return Step{Do: Wait}, nil
	}
	if err := s.o.Dir.ConfirmRestore(); err != nil {
		return Step{}, err
	}
	s.restore.Confirm()
	s.event(raftgroup.LevelInfo, "all clusters were restored from the same backup")
	return s.probe()
}

func isProbeOfEmptyServer(m wire.Message) bool {
	probe, ok := m.(*wire.Probe)
	return ok && probe.State != wire.ReplicaInitialised
}
