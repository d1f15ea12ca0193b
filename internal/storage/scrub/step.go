package scrub

// A Source is stored data in numbered units, such as blocks or files. Its errors are failures to
// read that say nothing about the data, such as a lack of file descriptors.
type Source interface {
	// Size returns an exclusive upper bound on the unit numbers, and the total size of the units.
	Size() (end, bytes uint64, err error)
	// Verify reads units of a span from the disk, in order: about budget bytes, and at least one unit.
	Verify(s Span, budget uint64) (Result, error)
}

// Span is the units from From up to but excluding To.
type Span struct{ From, To uint64 }

// Result is the outcome of Source.Verify.
type Result struct {
	Next      uint64   // the unit at which to continue
	Bytes     uint64   // number of bytes read
	Damage    string   // describes a damaged table; the history keeps its own list
	Headers   int      // number of damaged history file headers that were rewritten
	Rewritten []string // damaged files that were rewritten as a whole
}

// The sources of a server. Their numbers are in the saved record.
const (
	History = iota
	IDIndex
	SearchIndex
	SmallFiles
	RaftLog
	IndexManifest
	sourceCount
)

// passOrder begins with what is quick to read and needed by every start.
var passOrder = [sourceCount]int{SmallFiles, IndexManifest, RaftLog, History, IDIndex, SearchIndex}

// Sources has each source of a server, or nil if it is not on a disk.
type Sources [sourceCount]Source

// Step is a short part of a pass. It works on its own copy of the record.
type Step struct {
	file    file
	record  record
	nowNs   int64
	pass    int64 // a new pass begins if this is newer than the record's
	budget  uint64
	recheck bool // the record's damaged blocks are still to be read

	bytes     uint64
	rebuilds  uint64
	headers   int
	failure   error
	rewritten []string
}

// Rewritten returns the files that the sources have repaired during Run.
func (s *Step) Rewritten() []string { return s.rewritten }

// Run reads and verifies data, and saves the position. It may run on any goroutine.
func (s *Step) Run(from Sources) {
	s.failure = s.read(from)
	_ = s.file.save(&s.record) // a full disk must not stop the scrub; a restart then repeats some of it
}

func (s *Step) read(from Sources) error {
	r := &s.record
	if s.recheck {
		for _, block := range r.Damaged {
			if _, err := from[History].Verify(Span{block, block + 1}, 0); err != nil {
				return err
			}
		}
		s.recheck = false
	}
	if s.pass > r.Pass {
		if err := s.begin(from); err != nil {
			return err
		}
	}
	if r.Pass == r.LastPass {
		return nil
	}
	for _, i := range passOrder {
		source := from[i]
		for source != nil && r.Unread[i].From < r.Unread[i].To {
			if s.bytes >= s.budget {
				return nil
			}
			result, err := source.Verify(r.Unread[i], s.budget-s.bytes)
			if err != nil {
				return err
			}
			s.advance(i, result)
		}
	}
	r.LastPass = r.Pass
	r.SinceNs = s.nowNs
	if r.IndexDamagePass != r.Pass {
		r.IndexDamage = ""
	}
	return nil
}

// begin records the range that the new pass will read, so that the pass ends however fast the data
// grows.
func (s *Step) begin(from Sources) error {
	r := s.record
	r.Pass = s.pass
	r.ReadBytes, r.TotalBytes = 0, 0
	for i, source := range from {
		if source == nil {
			continue
		}
		end, bytes, err := source.Size()
		if err != nil {
			return err
		}
		r.Unread[i] = Span{To: end}
		r.TotalBytes += bytes
	}
	s.record = r
	return nil
}

func (s *Step) advance(source int, result Result) {
	r := &s.record
	r.Unread[source].From = result.Next
	r.ReadBytes += result.Bytes
	s.bytes += result.Bytes
	s.headers += result.Headers
	s.rewritten = append(s.rewritten, result.Rewritten...)
	switch {
	case result.Damage == "":
	case source == IDIndex, source == IndexManifest:
		r.IndexDamage, r.IndexDamagePass = result.Damage, r.Pass
	case source == SearchIndex:
		s.rebuilds++
	}
}
