package store

import "raftbank/internal/storage/datadir"

// checkLinked fails if a file was deleted or replaced, which reads of its descriptor do not show.
func (h *History) checkLinked(file uint64) error {
	h.rewriting.RLock()
	defer h.rewriting.RUnlock()
	if name := h.fileName(file); h.dir.Unlinked(name, h.files[file].current()) {
		return historyGone(name)
	}
	return nil
}

// historyGone advises against keeping another file, because an old copy may have erased text.
func historyGone(name string) error {
	return datadir.Explain(datadir.ErrGone, "history file %s was removed, moved or replaced while the server was running: "+
		"put it back if you have it, or else move aside any file in its place. Then restart the server, "+
		"which fetches the missing rows from the other servers of its cluster. If none has them, take them from a backup: raftbank repair DIR", name)
}

// GoneError is datadir.Dir.GoneError, but knows that a start repairs a file of the history.
func (s *Store) GoneError(name string) error {
	for n := range uint64(len(s.history.files)) {
		if name == s.history.fileName(n) {
			return historyGone(name)
		}
	}
	return s.dir.GoneError(name)
}
