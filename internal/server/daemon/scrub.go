package daemon

import (
	"cmp"
	"time"

	"raftbank/internal/server/eventloop"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// ScrubPace sets how fast a server verifies its stored data. With the zero value, it scrubs only on
// request (raftbank check storage).
type ScrubPace struct {
	BytesPerSecond uint64
	Pause          time.Duration // between two passes
}

func (n *node) scrubOptions() *eventloop.ScrubOptions {
	p := n.o.Storage.Scrub
	return &eventloop.ScrubOptions{
		Pace:    scrub.Options{BytesPerTick: p.BytesPerSecond / uint64(time.Second/tickInterval), PauseNs: int64(p.Pause)},
		Search:  n.search.index.Tables(),
		KeyFile: n.verifyKeyFile,
	}
}

func (n *node) verifyKeyFile() (damage, err error) {
	path := cmp.Or(n.o.KeyFile, KeyFileOf(n.o.DataDir))
	return datadir.VerifyKeyFile(scrub.Uncached{FS: n.dir.FS()}, path, n.keys.Bank)
}

// storage emits the metrics of damage, repairs and the scrub. They need no replica, so they are
// also available when the server has stopped serving because of damage.
func (s metricSink) storage(v *serverapi.StorageStatus) {
	s.gauge("history_repairing_blocks", "Damaged blocks of the history that the server is trying to fetch from another replica.", float64(v.RepairingBlocks))
	s.gauge("history_lost_blocks", "Damaged blocks of the history of which no replica has an intact copy.", float64(v.LostBlocks))
	s.counter("history_repaired_blocks_total", "Blocks of the history that were repaired since the server started.", float64(v.RepairedBlocks))
	s.gauge("id_index_damaged", "1 if the server has found damage in the id index. The server must then be replaced.", flag(v.IndexDamage != ""))
	s.gauge("restart_unsafe", "1 if the server knows of damage that may keep it from starting again.", flag(v.RestartUnsafe))
	s.counter("repaired_files_total", "Repairs of the Raft log and of small files since the server started.", float64(v.RepairedFiles))
	s.gauge("scrub_age_seconds", "Time since the scrub last completed a pass or, if it never has, since it first ran.", float64(v.ScrubAgeMs)/1000)
	s.gauge("scrub_progress_ratio", "How much the scrub's current pass has read; 0 between passes.", float64(v.ScrubPercent)/100)
}
