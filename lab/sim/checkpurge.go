package sim

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
)

// An erasure blanks a text in the history. The log entry that brought the text still has it, until
// each server purges its log (docs/internals/protocol/text.md). Half of the runs shorten the delay
// of a purge, so that purges meet the other faults. This file checks that they finish.

// purgeUs is how long an idle bank may take to finish a purge that is under way, and then another.
const purgeUs = 20 * second

// awaitPurges checks that the entries with erased text disappear from all disks of an idle bank. A
// purge waits for all members, so the check needs a bank that has lost no server.
func (w *world) awaitPurges() {
	isMissing := func(s *server) bool { return !s.retired && s.machine == nil }
	if w.stopped || w.plan.purgeTicks == 0 || w.plan.beyond || slices.ContainsFunc(w.servers, isMissing) {
		return
	}
	deadline := w.now + purgeUs
	for left := w.unpurged(); left != "" && !w.stopped; left = w.unpurged() {
		if w.now >= deadline {
			w.fail(CheckHistory, "%s, %d s after the bank became idle", left, purgeUs/second)
			return
		}
		w.until(w.now+second, func() bool { return false })
	}
}

// unpurged describes a file that has an entry with erased text, or returns "" if there is none.
func (w *world) unpurged() string {
	for _, s := range w.servers {
		if s.retired {
			continue
		}
		t := w.check.truthFollowedBy(s)
		for _, position := range slices.Sorted(maps.Keys(t.erasures())) {
			index := t.state.Rows(position, 1)[0].Index
			if name := s.disk.fileWith(t.entries[index-1].GetData()); name != "" {
				return fmt.Sprintf("%s still has entry %d, whose text was erased, in %s", s.name(), index, name)
			}
		}
	}
	return ""
}

// fileWith returns the name of a file that contains some bytes, or "".
func (d *disk) fileWith(data []byte) string {
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		if bytes.Contains(d.names[name].data, data) {
			return name
		}
	}
	return ""
}
