package search

import (
	"errors"

	"raftbank/internal/storage/scrub"
)

// Tables returns the index's files for the scrub. If the scrub finds damage, the index is rebuilt.
func (x *Index) Tables() scrub.Source { return tables{x} }

type tables struct{ index *Index }

// acquire returns the database and counts the caller as a user, or returns nil while the database
// is being replaced. It waits until the first attempt to open the database has ended. Otherwise a
// scrub pass that begins when the server starts would skip the index.
func (t tables) acquire() *database {
	x := t.index
	<-x.opened
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.db != nil {
		x.db.users.Add(1)
	}
	return x.db
}

func (t tables) of(db *database) scrub.Tables {
	return scrub.Tables{DB: db.pebble, FS: t.index.options.FS, Dir: t.index.options.Dir}
}

// Size implements scrub.Source.
func (t tables) Size() (end, bytes uint64, err error) {
	db := t.acquire()
	if db == nil {
		return 0, 0, nil
	}
	defer db.users.Done()
	return t.of(db).Size()
}

// Verify implements scrub.Source.
func (t tables) Verify(s scrub.Span, budget uint64) (scrub.Result, error) {
	db := t.acquire()
	if db == nil {
		return scrub.Result{Next: s.To}, nil
	}
	defer db.users.Done()
	result, err := t.of(db).Verify(s, budget)
	if result.Damage != "" {
		db.fail(errors.New(result.Damage))
		result.Next = s.To // the rebuild deletes the remaining files too
	}
	return result, err
}
