package transport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// ErrFaultsForbidden means that the server was not started with --allow-faults.
var ErrFaultsForbidden = errors.New("fault injection is disabled on this server; start it with --allow-faults")

// maxDelayMs bounds an injected delay and its jitter.
const maxDelayMs = 10_000

// Faults describes the faults that a server injects into its links to other servers. Client
// connections are not affected. The zero value injects none. Its JSON encoding is the body of a
// wire.AdminFault request.
type Faults struct {
	// Block lists the servers whose frames are dropped in both directions.
	Block []shard.ServerID `json:"block,omitempty"`
	// BlockIn lists the servers whose incoming frames are dropped, and BlockOut those whose
	// outgoing frames are dropped.
	BlockIn  []shard.ServerID `json:"block_in,omitempty"`
	BlockOut []shard.ServerID `json:"block_out,omitempty"`
	// Each write to another server is delayed by DelayMs plus a random time of up to JitterMs.
	DelayMs  int `json:"delay_ms,omitempty"`
	JitterMs int `json:"jitter_ms,omitempty"`
	// These are the probabilities that an outgoing message is dropped, is sent twice, or breaks the
	// link in the middle of its frame.
	DropPercent      int `json:"drop_percent,omitempty"`
	DuplicatePercent int `json:"duplicate_percent,omitempty"`
	ResetPercent     int `json:"reset_percent,omitempty"`
}

// Validate returns an error if a value is out of range.
func (f *Faults) Validate() error {
	if slices.Contains(slices.Concat(f.Block, f.BlockIn, f.BlockOut), 0) {
		return errors.New("fault request: no server 0")
	}
	for _, v := range []struct {
		name       string
		value, max int
		unit       string
	}{
		{"delay of", f.DelayMs, maxDelayMs, "ms"}, {"jitter of", f.JitterMs, maxDelayMs, "ms"},
		{"drop", f.DropPercent, 100, "percent"}, {"duplicate", f.DuplicatePercent, 100, "percent"}, {"reset", f.ResetPercent, 100, "percent"},
	} {
		if v.value < 0 || v.value > v.max {
			return fmt.Errorf("%s %d %s: must be 0 to %d", v.name, v.value, v.unit, v.max)
		}
	}
	return nil
}

// blocksFrom reports whether frames from s are dropped.
func (f *Faults) blocksFrom(s shard.ServerID) bool {
	return slices.Contains(f.Block, s) || slices.Contains(f.BlockIn, s)
}

func (f *Faults) blocksTo(s shard.ServerID) bool {
	return slices.Contains(f.Block, s) || slices.Contains(f.BlockOut, s)
}

func happens(percent int) bool { return percent > 0 && rand.IntN(100) < percent }

// send applies the faults to m and queues the result on the link. It returns the connection to
// flush, or nil.
func (f *Faults) send(l *link, m wire.Message) *Conn {
	switch {
	case f.blocksTo(l.to) || happens(f.DropPercent):
		return nil
	case happens(f.ResetPercent):
		l.sever(m)
		return nil
	case happens(f.DuplicatePercent):
		return l.sendAll(append(split(m), split(m)...))
	}
	return l.sendAll(split(m))
}

// SetFaults replaces the injected faults.
//
// Errors: ErrFaultsForbidden, and those of Validate.
func (s *Server) SetFaults(f Faults) error {
	if !s.o.AllowFaults {
		return ErrFaultsForbidden
	}
	if err := f.Validate(); err != nil {
		return err
	}
	f.Block = slices.Clone(f.Block)
	f.BlockIn = slices.Clone(f.BlockIn)
	f.BlockOut = slices.Clone(f.BlockOut)
	s.faults.Store(&f)
	return nil
}

// delay returns the injected delay for one write to another server.
func (s *Server) delay() time.Duration {
	f := s.faults.Load()
	d := time.Duration(f.DelayMs) * time.Millisecond
	if f.JitterMs > 0 {
		d += time.Duration(rand.Int64N(int64(time.Duration(f.JitterMs) * time.Millisecond)))
	}
	return d
}
