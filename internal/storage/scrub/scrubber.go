package scrub

import (
	"slices"

	"raftbank/internal/storage/datadir"
)

const (
	// stepTicks is how many ticks' worth of bytes one step reads.
	stepTicks = 10
	// hurriedBytes are read in each tick while an operator waits: 160 MiB/s.
	hurriedBytes = 8 << 20
	// hurryTicks is how long a call of Hurry lasts, so that an abandoned check slows down again.
	hurryTicks = 200
	// retryTicks is the pause after a step that has failed.
	retryTicks = 100
)

// Options set the pace.
type Options struct {
	// BytesPerTick is the average rate of reading. With 0, passes run only during Hurry.
	BytesPerTick uint64
	// PauseNs is the time from the end of one pass to the beginning of the next.
	PauseNs int64
}

// Scrubber decides when the next step runs. It belongs to the event loop.
type Scrubber struct {
	options Options
	file    file
	record  record

	wanted    int64 // the pass that Hurry has requested
	hurry     int   // ticks of full speed that remain
	wait      int   // ticks until the next step
	stepping  bool
	rechecked bool  // the damaged blocks of the record have been read since Open
	failure   error // of the last step
	rebuilds  uint64
	headers   int
}

// Open returns a scrubber that continues from the position in a file of the data directory.
func Open(d *datadir.Dir, name string, o Options) *Scrubber {
	s := &Scrubber{options: o, file: file{d, name}}
	s.record = s.file.load()
	s.rechecked = len(s.record.Damaged) == 0
	if len(s.record.Damaged) == MaxRemembered { // there may have been more
		s.wanted = s.record.Pass + 1
	}
	return s
}

// Hurry makes the scrub run at full speed for hurryTicks, and returns the number of the pass to
// wait for. If pass is 0, it requests a new pass. Keep calling it with the result until
// Status.LastPass reaches that number.
func (s *Scrubber) Hurry(pass, nowNs int64) int64 {
	if pass <= 0 || pass > max(s.record.Pass, s.wanted) { // an unknown pass means that the scrub's file was lost
		s.want(nowNs)
		pass = s.wanted
		s.failure = nil
		s.wait = 0
	}
	if pass > s.record.LastPass {
		s.hurry = hurryTicks
	}
	return pass
}

// want requests a new pass. The current time serves as its number, so that the numbers increase
// even if the scrub's file is lost.
func (s *Scrubber) want(nowNs int64) { s.wanted = max(nowNs, s.wanted+1, s.record.Pass+1) }

// Tick returns the step that is due, or nil. The caller runs it and then calls Done. damaged are
// the history blocks that are known to be damaged now, which a restart must not forget.
func (s *Scrubber) Tick(nowNs int64, damaged []uint64) *Step {
	s.hurry = max(0, s.hurry-1)
	s.wait = max(0, s.wait-1)
	if s.stepping || s.wait > 0 {
		return nil
	}
	r := s.record
	if r.SinceNs == 0 || r.SinceNs > nowNs { // a clock that was ahead must not put off the next pass
		r.SinceNs = nowNs
	}
	if !s.underWay() && s.options.BytesPerTick > 0 && (r.LastPass == 0 || nowNs-r.SinceNs >= s.options.PauseNs) {
		s.want(nowNs)
	}
	if s.rechecked {
		r.Damaged = slices.Clone(damaged[:min(len(damaged), MaxRemembered)])
	}
	reads := s.underWay() && s.budget() > 0
	changed := r.SinceNs != s.record.SinceNs || !slices.Equal(r.Damaged, s.record.Damaged)
	if !reads && !changed && s.rechecked {
		return nil
	}
	s.stepping = true
	return &Step{file: s.file, record: r, nowNs: nowNs, pass: s.wanted, budget: s.budget(), recheck: !s.rechecked}
}

func (s *Scrubber) underWay() bool { return max(s.wanted, s.record.Pass) > s.record.LastPass }

// budget returns the bytes that the next step may read.
func (s *Scrubber) budget() uint64 {
	if s.hurry > 0 {
		return hurriedBytes
	}
	return min(s.options.BytesPerTick*stepTicks, hurriedBytes)
}

// Done records the result of a step that has run.
func (s *Scrubber) Done(step *Step) {
	s.stepping = false
	s.record = step.record
	s.failure = step.failure
	s.rebuilds += step.rebuilds
	s.headers += step.headers
	s.rechecked = !step.recheck
	switch {
	case s.failure != nil:
		s.wait = retryTicks
	case s.hurry > 0:
		s.wait = int(step.bytes / hurriedBytes)
	case s.options.BytesPerTick > 0: // a table is read whole and may exceed the budget, so pause longer
		s.wait = int(step.bytes / s.options.BytesPerTick)
	}
	if !s.underWay() {
		s.hurry = 0
	}
}

// Status is the progress of the scrub, and what it has found outside the history.
type Status struct {
	LastPass int64 // the number of the last complete pass; 0: there is none
	// SinceNs is when that pass ended or, if there is none, when the scrub first ran.
	SinceNs int64
	// Running says that a pass is under way, which has read Percent of its bytes.
	Running bool
	Percent int
	// IndexDamage describes a damaged file of the id index, or is "".
	IndexDamage string
	// SearchRebuilds is how often the search index was found damaged since Open.
	SearchRebuilds uint64
	// Headers is the sum of Result.Headers since Open.
	Headers int
	// Failure is why the pass cannot continue at the moment, or nil.
	Failure error
}

// Status returns the state after the last step.
func (s *Scrubber) Status() Status {
	r := &s.record
	v := Status{
		LastPass: r.LastPass, SinceNs: r.SinceNs, Running: s.underWay(),
		IndexDamage: r.IndexDamage, SearchRebuilds: s.rebuilds, Headers: s.headers, Failure: s.failure,
	}
	if v.Running && r.Pass >= s.wanted {
		v.Percent = int(min(99, 100*r.ReadBytes/max(1, r.TotalBytes)))
	}
	return v
}
