package runcmd

import (
	"time"

	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/server/daemon"
)

// maxScrubMiB is the highest scrub rate, in MiB per second. "raftbank check storage" runs at this
// rate.
const maxScrubMiB = 160

// scrubArgs set the pace of a server's scrub. They are not keys of the configuration file.
type scrubArgs struct {
	rateMiB int64
	pause   time.Duration
}

func (s *scrubArgs) addFlags(f *pflag.FlagSet) {
	f.Int64Var(&s.rateMiB, "scrub-rate", 2, "verify `MIB` of stored data per second in the background; 0 turns the scrub off")
	f.DurationVar(&s.pause, "scrub-pause", 24*time.Hour, "wait for `DURATION` between two passes of the scrub")
}

func (s *scrubArgs) pace() (daemon.ScrubPace, error) {
	if s.rateMiB < 0 || s.rateMiB > maxScrubMiB {
		return daemon.ScrubPace{}, exit.Usagef("--scrub-rate is %d: must be between 0 and %d", s.rateMiB, maxScrubMiB)
	}
	if s.pause < 0 {
		return daemon.ScrubPace{}, exit.Usagef("--scrub-pause must not be negative: %v", s.pause)
	}
	return daemon.ScrubPace{BytesPerSecond: uint64(s.rateMiB) << 20, Pause: s.pause}, nil
}
