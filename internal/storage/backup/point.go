package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/serverapi"
)

// Versions of a point. A point has the lowest version that can describe it.
const (
	formatFounding = 1
	formatSplit    = 2 // a cluster has inherited rows
)

// Point is one backup: the whole bank at an audit's cut.
type Point struct {
	Format   int       `json:"format"`
	Raftbank string    `json:"raftbank"` // the version that took the backup
	Bank     string    `json:"bank"`     // id
	Open     bool      `json:"open"`     // the bank required no tokens
	Time     time.Time `json:"time"`     // of the cut, by the clock of the machine that took the backup
	Cut      uint32    `json:"cut"`      // the audit's number
	Shards   []Shard   `json:"shards"`
	// Configuration is the text of the bank's configuration file.
	Configuration string `json:"configuration"`
	// Decimals are the decimal places that the bank had recorded, by currency. It is nil if the
	// bank had not recorded a table of decimal places yet.
	Decimals map[string]int `json:"decimals,omitzero"`
}

// Shard is a cluster's part of a Point.
type Shard struct {
	Shard    int               `json:"shard"`
	Rows     uint64            `json:"rows"` // of history, before the cut
	Accounts uint64            `json:"accounts"`
	Totals   []serverapi.Total `json:"totals"` // as the audit recorded them
	// BookNs is the cluster's book time, at the cut or later. Backups by 0.2.0 lack it.
	BookNs int64 `json:"book_time_ns,omitempty"`
	// DataEnd is set only in a backup of surviving data, which can be much older than the point's
	// Time. It is the time of the newest row that has survived of this cluster.
	DataEnd time.Time `json:"data_ends_at,omitzero"`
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

// EarliestDataEnd returns the time from which a backup of surviving data may lack requests. It is
// zero for any other backup.
func (p *Point) EarliestDataEnd() (earliest time.Time) {
	for _, s := range p.Shards {
		if !s.DataEnd.IsZero() && (earliest.IsZero() || s.DataEnd.Before(earliest)) {
			earliest = s.DataEnd
		}
	}
	return earliest
}

// timeLayout formats the time in a point's file name. It has no colons, which Windows forbids.
const timeLayout = "2006-01-02T15-04-05.000Z"

const pointSuffix = ".json"

// Name returns the name by which users refer to the point, which is its time.
func (p *Point) Name() string { return p.Time.UTC().Format(timeLayout) }

// ErrNone means that a store has no backup.
var ErrNone = errors.New("no backup")

// Times returns when the backups of a store were taken, in order. It reads only their names.
// Errors: ErrNone; those of the store.
func Times(ctx context.Context, s Store) (times []time.Time, err error) {
	names, err := s.List(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", ErrNone, err)
	} else if err != nil {
		return nil, err
	}
	for _, name := range names {
		if t, err := time.Parse(timeLayout+pointSuffix, name); err == nil {
			times = append(times, t)
		}
	}
	if len(times) == 0 {
		return nil, fmt.Errorf("%w in %s", ErrNone, s)
	}
	slices.SortFunc(times, time.Time.Compare)
	return times, nil
}

// Points returns the backups of a store, oldest first. They are sorted by cut rather than by time,
// because clocks can be set back.
//
// Errors: *DamagedPoint, with which the intact points are still returned; ErrNone; a file that
// cannot be read or has a newer format.
func Points(ctx context.Context, s Store) ([]Point, error) {
	times, err := Times(ctx, s)
	if err != nil {
		return nil, err
	}
	return PointsAt(ctx, s, times)
}

// PointsAt is like Points, but reads only the backups of some of the Times.
func PointsAt(ctx context.Context, s Store, times []time.Time) ([]Point, error) {
	var names []string
	for _, t := range times {
		names = append(names, t.Format(timeLayout+pointSuffix))
	}
	points, err := readPoints(ctx, s, names)
	if err == nil && len(points) == 0 {
		return nil, fmt.Errorf("%w in %s", ErrNone, s)
	}
	slices.SortFunc(points, func(a, b Point) int { return cmp.Or(cmp.Compare(a.Cut, b.Cut), a.Time.Compare(b.Time)) })
	return points, err
}

// readPoints reads the named points. It skips a point that a prune has removed since the listing,
// and continues after a damaged point. Otherwise it returns the error of the first point that
// cannot be read.
func readPoints(ctx context.Context, store Store, names []string) ([]Point, error) {
	points, errs := make([]Point, len(names)), make([]error, len(names))
	readers, failed := errgroup.WithContext(ctx)
	readers.SetLimit(Requests)
	for i, name := range names {
		if failed.Err() != nil {
			errs[i] = context.Cause(failed)
			break
		}
		readers.Go(func() error {
			points[i], errs[i] = readPoint(ctx, store, name)
			if errors.Is(errs[i], fs.ErrNotExist) || errors.As(errs[i], new(*DamagedPoint)) {
				return nil
			}
			return errs[i]
		})
	}
	_ = readers.Wait() // errs has the same errors, in the order of the names

	missing := map[string]error{}
	var damage error
	damaged := 0
	for i, err := range errs {
		if errors.Is(err, fs.ErrNotExist) {
			missing[names[i]] = err
		} else if d, ok := errors.AsType[*DamagedPoint](err); ok {
			d.others = damaged
			damaged++
			damage = d
		} else if err != nil {
			return nil, err
		}
	}
	points = slices.DeleteFunc(points, func(p Point) bool { return p.Format == 0 })
	if len(missing) == 0 {
		return points, damage
	}
	listed, err := store.List(ctx)
	for _, name := range listed {
		err = cmp.Or(err, missing[name])
	}
	return points, cmp.Or(err, damage)
}

func readPoint(ctx context.Context, store Store, name string) (p Point, err error) {
	data, err := ReadFile(ctx, store, name)
	if undecryptable(ctx, store, err) {
		return Point{}, damagedPoint(store, name, err)
	}
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(data, &p); err != nil {
		return Point{}, damagedPoint(store, name, err)
	}
	if p.Format > formatSplit {
		return p, fmt.Errorf("%s has format %d, but this raftbank reads formats up to %d: use the newer raftbank that wrote it", storedPath(store, name), p.Format, formatSplit)
	}
	if p.Format < 1 || p.Bank == "" || p.Cut == 0 || len(p.Shards) == 0 || slices.ContainsFunc(p.Shards, func(s Shard) bool { return len(s.Totals) == 0 }) {
		return Point{}, damagedPoint(store, name, errors.New("required fields are missing"))
	}
	for _, s := range p.Shards {
		if s.Inherited > 0 && !p.inherits(s) {
			return Point{}, damagedPoint(store, name, fmt.Errorf("cluster C%d cannot have inherited %d rows from C%d", s.Shard, s.Inherited, s.Parent))
		}
	}
	return p, nil
}

// Add sets a point's format and writes it atomically and durably. Its rows must already be stored.
func Add(ctx context.Context, store Store, p Point) error {
	p.Format = formatFounding
	if slices.ContainsFunc(p.Shards, func(s Shard) bool { return s.Inherited > 0 }) {
		p.Format = formatSplit
	}
	data, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(ctx, store, p.Name()+pointSuffix, append(data, '\n'))
}
