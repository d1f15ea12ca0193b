package store

import "raftbank/internal/storage/datadir"

// checkLinked fails if a file was deleted or replaced, which reads of its descriptor do not show.
func (h *History) checkLinked(file uint64) error {
	f := h.files[file].acquire()
	defer f.release()
	if name := h.fileName(file); h.dir.Unlinked(name, f) && !f.outgoing.Load() {
		return historyGone(h.dir, name)
	}
	return nil
}

// historyGone returns the error for a history file that was removed or replaced. It advises moving
// aside any other file under that name, because an old copy may contain text that has since been
// erased. If the whole directory is gone, the error says that instead.
func historyGone(dir *datadir.Dir, name string) error {
	if err := dir.CheckExists(); err != nil {
		return err
	}
	return datadir.Explain(datadir.ErrGone, "history file %s was removed, moved or replaced while the server was running: "+
		"put it back if you have it, or else move aside any file in its place. Then restart the server, "+
		"which fetches the missing rows from the other servers of its cluster. If none has them, take them from a backup: raftbank repair DIR", name)
}

// GoneError is like datadir.Dir.GoneError, but gives different advice for a history file, which a
// restart can fetch from a peer.
func (s *Store) GoneError(name string) error {
	for n := range uint64(len(s.history.files)) {
		if name == s.history.fileName(n) {
			return historyGone(s.dir, name)
		}
	}
	return s.dir.GoneError(name)
}
