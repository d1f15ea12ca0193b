package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"raftbank/internal/storage/datadir"
)

// A generation is a directory with history, id index and checkpoints. Fetching a checkpoint from
// another replica creates a new generation.

const (
	// currentName is the file that names the current generation. If it is missing, the first
	// generation is current.
	currentName = "CURRENT"
	// durableName is the file in a generation that records the index of a durable checkpoint. The
	// table must hold that checkpoint or a later one. If the file is missing, there is no such
	// bound.
	durableName = "CHECKPOINT"

	currentMagic datadir.Magic = "RBANKCUR"
	durableMagic datadir.Magic = "RBANKCKP"
)

const firstName = "state" // the directory of the first generation

var laterNames = datadir.Series{Prefix: "state-"}

func generationName(generation uint64) string {
	if generation == 1 {
		return firstName
	}
	return laterNames.Name(generation)
}

// generations returns the numbers of the existing generations in ascending order.
func generations(d *datadir.Dir) ([]uint64, error) {
	gens, err := laterNames.In(d.FS(), d.Path())
	if _, missing := d.FS().Stat(d.File(firstName)); missing == nil {
		gens = slices.Insert(gens, 0, 1)
	}
	return gens, err
}

// readNumber reads a file whose body is one non-zero number. It returns 0 if the file does not
// exist.
func readNumber(d *datadir.Dir, name string, magic datadir.Magic) (uint64, error) {
	body, err := d.Read(name, magic)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	if len(body) != 8 || binary.LittleEndian.Uint64(body) == 0 {
		return 0, datadir.Damaged(d.File(name), "has invalid content")
	}
	return binary.LittleEndian.Uint64(body), nil
}

// currentGeneration reads CURRENT, and checks that the directory that it names exists.
func currentGeneration(d *datadir.Dir) (uint64, error) {
	gens, err := generations(d)
	if err != nil {
		return 0, err
	}
	current, err := readNumber(d, currentName, currentMagic)
	switch {
	case err != nil:
		return 0, err
	case current == 0 && len(gens) > 0 && gens[0] != 1:
		return 0, datadir.Damaged(d.File(currentName), "is missing, although %s exists", generationName(gens[0]))
	case current == 0:
		return 1, nil
	case !slices.Contains(gens, current):
		return 0, datadir.Damaged(d.File(generationName(current)), "is missing, although %s refers to it", currentName)
	}
	d.Require(currentName)
	return current, nil
}

// setCurrent durably makes a generation the current one.
func setCurrent(d *datadir.Dir, generation uint64) error {
	body := binary.LittleEndian.AppendUint64(nil, generation)
	return d.Write(currentName, currentMagic, body)
}

// removeOlder removes the generations before the current one.
func removeOlder(d *datadir.Dir, current uint64) error {
	gens, err := generations(d)
	if err != nil {
		return err
	}
	for _, g := range gens {
		if g >= current {
			break
		}
		if err := removeGeneration(d, g); err != nil {
			return err
		}
	}
	return nil
}

func removeGeneration(d *datadir.Dir, generation uint64) error {
	name := d.File(generationName(generation))
	if err := d.FS().RemoveAll(name); err != nil {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return d.Sync()
}

// checkDurable refuses a table that has lost a checkpoint that was once durable, or has fallen back
// to an earlier one. Pebble does not detect this itself, because it takes a truncated MANIFEST for
// an interrupted write. The log may no longer have the entries that the table has lost.
func (s *Store) checkDurable() error {
	index := s.dir.FS().PathJoin(s.path, indexName)
	durable, err := readNumber(s.dir, s.inDir(durableName), durableMagic)
	if err != nil {
		return err
	}
	if s.last.Index > 0 {
		if s.last.Index < durable {
			return datadir.Damaged(index, "contains a checkpoint at index %d, but %s records one at index %d", s.last.Index, durableName, durable)
		}
		return nil
	}
	if durable > 0 {
		return datadir.Damaged(index, "contains no checkpoint, but %s records one at index %d", durableName, durable)
	}
	if s.generation > 1 {
		return datadir.Damaged(index, "contains no checkpoint, although %s refers to this generation, which was created from one", currentName)
	}
	segments, err := datadir.Segments.In(s.dir.FS(), s.dir.Path())
	if len(segments) > 0 && segments[0] > 1 {
		return datadir.Damaged(index, "contains no checkpoint, but the raft log begins with %s: "+
			"either the checkpoint or the earlier segments are missing", datadir.Segments.Name(segments[0]))
	}
	return err
}
