package scenes

import (
	"maps"
	"reflect"
	"slices"

	"raftbank/internal/server/trace"
)

// Server is the state of a server at one moment.
type Server struct {
	Server int    `json:"server"`
	Role   string `json:"role"`
	Term   uint64 `json:"term"`
	// TermSuffix tells apart two terms that users see as one number; see rivalTerms.
	TermSuffix string `json:"term_suffix,omitzero"`
	Commit     uint64 `json:"commit"`
	Condition  string `json:"condition"` // see Bank
	// Log has the last entries of the server's Raft log. It is never changed in place, so copies
	// may share it.
	Log []trace.Entry `json:"log,omitzero"`

	wholeTerm uint64
}

// servers has the state of each server that has recorded an event.
type servers map[int]Server

func (all servers) clone() servers { return maps.Clone(all) }

// changedSince returns the servers whose state differs from their state in earlier, sorted by
// number.
func (all servers) changedSince(earlier servers) []Server {
	changed := []Server{}
	for _, n := range slices.Sorted(maps.Keys(all)) {
		if !reflect.DeepEqual(all[n], earlier[n]) {
			changed = append(changed, all[n])
		}
	}
	return changed
}

func (all servers) apply(e *event) {
	if e.fault != nil {
		for n, s := range all {
			if s.Condition == "killed" && e.fault.conditions[n] != "killed" {
				s.Role = "starting"
			}
			s.Condition = e.fault.conditions[n]
			all[n] = s
		}
		return
	}
	s := all[e.Server]
	s.Server = e.Server
	s.Role = e.State.Role
	s.Term = e.State.Term
	s.wholeTerm = e.State.WholeTerm
	s.Commit = e.State.Commit
	switch {
	case e.Kind == trace.Started || e.Kind == gapEvent:
		s.Log = e.Entries
	case e.Kind == trace.Wrote:
		s.replaceFrom(e.Index, e.Entries)
	case e.Kind == trace.Sent && s.lacksLast(e.Entries): // a leader sends entries while it writes them
		s.replaceFrom(e.Entries[0].Index, e.Entries)
	}
	all[e.Server] = s
}

func (s *Server) replaceFrom(index uint64, entries []trace.Entry) {
	s.Log = last(slices.Concat(s.between(0, index-1), entries), trace.TailEntries)
}

// between returns the known entries after one index, up to and including another.
func (s *Server) between(after, upTo uint64) (entries []trace.Entry) {
	for _, e := range s.Log {
		if after < e.Index && e.Index <= upTo {
			entries = append(entries, e)
		}
	}
	return entries
}

// lastIndex returns the end of the log. After a gap, it is only a lower bound.
func (s *Server) lastIndex() uint64 {
	if len(s.Log) == 0 {
		return s.Commit
	}
	return s.Log[len(s.Log)-1].Index
}

// lacksLast reports whether entries extend beyond the end of the log.
func (s *Server) lacksLast(entries []trace.Entry) bool {
	return len(entries) > 0 && entries[len(entries)-1].Index > s.lastIndex()
}
