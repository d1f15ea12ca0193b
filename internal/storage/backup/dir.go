package backup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftbank/internal/core/api"
)

// Versions of a point. A point has the lowest version that can describe it.
const (
	formatFounding = 1
	formatSplit    = 2 // a cluster has inherited rows
)

// Point is one backup: the whole bank at an audit's cut.
type Point struct {
	Format   int       `json:"format"`
	Raftbank string    `json:"raftbank"` // version that took it
	Bank     string    `json:"bank"`     // id
	Open     bool      `json:"open"`     // nobody needed a token
	Time     time.Time `json:"time"`     // of the cut, by the clock of the one who took it
	Cut      uint32    `json:"cut"`      // the audit's number
	Shards   []Shard   `json:"shards"`
	// Configuration is the bank's, as the file that config writes.
	Configuration string `json:"configuration"`
	// Decimals are the decimal places that the bank had recorded, by currency; nil: it kept no table yet.
	Decimals map[string]int `json:"decimals,omitzero"`
}

// Shard is a cluster's part of a Point.
type Shard struct {
	Shard    int         `json:"shard"`
	Rows     uint64      `json:"rows"` // of history, before the cut
	Accounts uint64      `json:"accounts"`
	Totals   []api.Total `json:"totals"` // as the audit has proven them
	// BookNs is the cluster's book time, at the cut or later. Backups by 0.2.0 lack it.
	BookNs int64 `json:"book_time_ns,omitempty"`
	// A cluster that came from a split has the first Inherited rows in common with the cluster Parent.
	// They count in Rows, but are stored only in the parent's files.
	Parent    int    `json:"split_from,omitempty"`
	Inherited uint64 `json:"inherited_rows,omitempty"`
}

// Shard returns a cluster's part of the point, or nil if it has none.
func (p *Point) Shard(id int) *Shard {
	if i := slices.IndexFunc(p.Shards, func(s Shard) bool { return s.Shard == id }); i >= 0 {
		return &p.Shards[i]
	}
	return nil
}

// Read is like the function Read for a cluster's whole history, including the rows that it inherited.
func (p *Point) Read(dir string, shard int, from, to uint64, each func(raw []byte) error) error {
	if s := p.Shard(shard); from < s.Inherited {
		if err := p.Read(dir, s.Parent, from, min(to, s.Inherited), each); err != nil {
			return err
		}
		from = s.Inherited
	}
	return Read(dir, p.Bank, shard, from, to, each)
}

// inherits reports whether a cluster's inherited rows are rows of an older cluster of the point.
func (p *Point) inherits(s Shard) bool {
	parent := p.Shard(s.Parent)
	return parent != nil && s.Parent < s.Shard && s.Inherited <= min(s.Rows, parent.Rows)
}

// Rows returns the rows of all clusters together. An inherited row counts once.
func (p *Point) Rows() (n uint64) {
	for i := range p.Shards {
		n += p.Shards[i].Rows - p.Shards[i].Inherited
	}
	return n
}

// timeLayout is that of a point's file name, which works on every system.
const timeLayout = "2006-01-02T15-04-05.000Z"

const pointSuffix = ".json"

// Name returns what people call the point by: its time.
func (p *Point) Name() string { return p.Time.UTC().Format(timeLayout) }

// ErrNone says that a directory has no backup.
var ErrNone = errors.New("no backup")

// Points returns the backups of a directory, the oldest first: by the number of the cut, for clocks are put back.
// Errors: ErrNone; a file that cannot be read; a newer format.
func Points(dir string) ([]Point, error) {
	names, err := files(dir, pointSuffix)
	if err != nil {
		return nil, err
	}
	var points []Point
	for _, name := range names {
		if _, err := time.Parse(timeLayout, strings.TrimSuffix(name, pointSuffix)); err != nil {
			continue // somebody else's
		}
		p, err := readPoint(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		points = append(points, p)
	}
	if len(points) == 0 {
		return nil, fmt.Errorf("%w in %s", ErrNone, dir)
	}
	slices.SortFunc(points, func(a, b Point) int { return cmp.Or(cmp.Compare(a.Cut, b.Cut), a.Time.Compare(b.Time)) })
	return points, nil
}

// files returns the names in a directory that end so.
func files(dir, suffix string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf("%w: %w", ErrNone, err)
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), suffix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func readPoint(name string) (p Point, err error) {
	const remedy = ". Replace it with an intact copy, or move it out of the directory; the other backups are not affected"
	data, err := os.ReadFile(name)
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(data, &p); err != nil {
		return p, fmt.Errorf("%s is damaged: %w%s", name, err, remedy)
	}
	if p.Format > formatSplit {
		return p, fmt.Errorf("%s has format %d, but this raftbank reads formats up to %d: use the newer raftbank that wrote it", name, p.Format, formatSplit)
	}
	if p.Format < 1 || p.Bank == "" || p.Cut == 0 || len(p.Shards) == 0 || slices.ContainsFunc(p.Shards, func(s Shard) bool { return len(s.Totals) == 0 }) {
		return p, fmt.Errorf("%s is damaged: required fields are missing%s", name, remedy)
	}
	for _, s := range p.Shards {
		if s.Inherited > 0 && !p.inherits(s) {
			return p, fmt.Errorf("%s is damaged: C%d cannot have inherited %d rows from C%d%s", name, s.Shard, s.Inherited, s.Parent, remedy)
		}
	}
	return p, nil
}

// Add writes a point, whole and durable, and sets its format. Its rows must be there.
func Add(dir string, p Point) error {
	p.Format = formatFounding
	if slices.ContainsFunc(p.Shards, func(s Shard) bool { return s.Inherited > 0 }) {
		p.Format = formatSplit
	}
	data, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	name := filepath.Join(dir, p.Name()+pointSuffix)
	f, err := os.CreateTemp(dir, "point-*"+tempSuffix)
	if err != nil {
		return err
	}
	_, err = f.Write(append(data, '\n'))
	return finish(f, name, err)
}

const tempSuffix = ".tmp"

// finish gives a file that was written its name, if err is nil and it reaches the disk. Else the file is gone.
func finish(f *os.File, name string, err error) error {
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return syncDir(filepath.Dir(name))
}

// Make makes the directory, which only its owner reads: it holds customers' data. What an interrupted backup has left half written is removed.
func Make(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	left, err := files(dir, tempSuffix)
	for _, name := range left {
		name = filepath.Join(dir, name)
		if info, statErr := os.Stat(name); statErr == nil && time.Since(info.ModTime()) > time.Hour { // else another backup may be writing it
			err = errors.Join(err, os.Remove(name))
		}
	}
	return err
}
