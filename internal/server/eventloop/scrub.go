package eventloop

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/scrub"
)

// maxLostRanges limits the length of serverapi.StorageStatus.LostRows.
const maxLostRanges = 64

// ScrubOptions configure the scrub, whose steps reach the host as Work.
type ScrubOptions struct {
	Pace   scrub.Options
	Search scrub.Source // the search index; may be nil
	// KeyFile is datadir.VerifyKeyFile for this server. It may be nil.
	KeyFile func() (damage, err error)
}

// tickScrub queues the scrub's next step, if one is due.
func (s *Server) tickScrub() {
	scrubber := s.scrubber
	if scrubber == nil {
		return
	}
	step := scrubber.Tick(s.nowNs, s.store.DamagedBlocks(scrub.MaxRemembered))
	if step == nil {
		return
	}
	sources := s.store.ScrubSources()
	sources[scrub.SearchIndex] = s.o.Scrub.Search
	log, files := s.log.BeginCheck(), s.newFileCheck()
	sources[scrub.RaftLog], sources[scrub.SmallFiles] = log, files
	s.replica.Background(func(*ledger.Archive) { step.Run(sources) }, func() {
		s.log.EndCheck(log)
		s.followLogDamage()
		s.repairFiles(files)
		for _, file := range step.Rewritten() {
			s.noteRewritten(file)
		}
		was := scrubber.Status()
		scrubber.Done(step)
		s.logScrub(was, scrubber.Status())
	})
}

func (s *Server) logScrub(was, now scrub.Status) {
	if now.Failure != nil && was.Failure == nil {
		s.event(raftgroup.LevelWarn, "the scrub cannot continue; retrying", "err", now.Failure)
	}
	if now.Headers > was.Headers {
		s.event(raftgroup.LevelWarn, "rewrote the damaged header of a history file")
	}
}

// hurryScrub answers a request of the command "raftbank check storage".
func (s *Server) hurryScrub(q serverapi.ScrubRequest) *serverapi.ScrubReply {
	pass := s.scrubber.Hurry(q.Pass, s.nowNs)
	return &serverapi.ScrubReply{Pass: pass, Done: s.scrubber.Status().LastPass >= pass, Storage: *s.Storage()}
}

// Storage returns the known damage and the progress of the scrub.
func (s *Server) Storage() *serverapi.StorageStatus {
	r := s.Repairs()
	v := &serverapi.StorageStatus{RepairingBlocks: r.Repairing, LostBlocks: r.Lost, RepairedBlocks: r.Repaired, HistoryDamage: r.Text}
	lost := s.repairs.exchange.Lost()
	files := &s.repairs.files
	v.LogDamage, v.FileDamage = files.log, files.small
	v.IndexDamage = s.indexDamage()
	v.RepairedFiles = files.repaired
	v.RestartUnsafe = v.HasDamagedFiles() || slices.ContainsFunc(lost, s.store.StartMayRead)
	for _, rows := range lost[:min(len(lost), maxLostRanges)] {
		v.LostRows = append(v.LostRows, serverapi.RowRange{First: rows.First, Last: rows.End - 1})
	}
	if s.scrubber == nil {
		return v
	}
	p := s.scrubber.Status()
	v.SearchRebuilds = p.SearchRebuilds
	v.Scrubbing, v.ScrubPercent = p.Running, p.Percent
	v.Scrubbed = p.LastPass != 0
	if p.SinceNs != 0 {
		v.ScrubAgeMs = max(0, s.nowNs-p.SinceNs) / 1e6
	}
	if p.Failure != nil {
		v.ScrubFailure = p.Failure.Error()
	}
	return v
}
