package shard

import (
	"fmt"
	"slices"
)

// Version numbers the placement tables of a bank. Every split raises it by one.
type Version uint32

// FirstVersion is the version of the table with which a bank is founded.
const FirstVersion Version = 1

// Split says that the new shard Child took over the upper half of Parent's founding accounts and
// of its series. A bank's placement table is its founding map and the list of its splits.
type Split struct {
	Parent, Child ID
	// Servers are those of Child, sorted by ID, with their addresses at the time of the split.
	Servers []Server
}

// Same reports whether both are the same split. Addresses may differ.
func (s Split) Same(o Split) bool {
	return s.Parent == o.Parent && s.Child == o.Child &&
		slices.EqualFunc(s.Servers, o.Servers, func(a, b Server) bool { return a.ID == b.ID })
}

// String returns, for example, "C4 from C1 (servers 10, 11, 12)".
func (s Split) String() string {
	return fmt.Sprintf("%s from %s (servers %s)", s.Child, s.Parent, list(s.Servers, Server.name))
}

// halves divides a range. If its length is odd, the lower half is the longer one, so the upper half
// may be empty.
func (r Range) halves() (lower, upper Range) {
	moved := Account(r.Len() / 2)
	if moved == 0 {
		return r, Range{}
	}
	return Range{r.First, r.Last - moved}, Range{r.Last - moved + 1, r.Last}
}

// Split returns the next version of the map.
// Errors: the parent is unknown or has a single series; the child's id is not above all others.
func (m Map) Split(s Split) (Map, error) {
	i := m.Position(s.Parent)
	switch {
	case i < 0:
		return Map{}, fmt.Errorf("cannot split %s: the bank has no such cluster", s.Parent)
	case len(m.rows) >= MaxClusters:
		return Map{}, fmt.Errorf("cannot split %s: the bank has %d clusters, which is the limit", s.Parent, MaxClusters)
	case s.Child <= m.highest():
		return Map{}, fmt.Errorf("cannot split %s: the new cluster %s must have a higher number than %s", s.Parent, s.Child, m.highest())
	case m.rows[i].firstSeries == m.rows[i].lastSeries:
		return Map{}, fmt.Errorf("cannot split %s: it has only one of the %d series of accounts", s.Parent, Series)
	}
	next := Map{founding: m.founding, splits: append(slices.Clip(m.splits), s), rows: splitRow(slices.Clone(m.rows), i, s.Child)}
	next.index()
	return next, nil
}

// splitRow divides the i-th row, and puts the child directly after it.
func splitRow(rows []row, i int, child ID) []row {
	parent := &rows[i]
	moved := (parent.lastSeries - parent.firstSeries + 1) / 2
	added := row{shard: child, firstSeries: parent.lastSeries - moved + 1, lastSeries: parent.lastSeries}
	parent.lastSeries -= moved
	parent.accounts, added.accounts = parent.accounts.halves()
	return slices.Insert(rows, i+1, added)
}

// Extend returns the newer of m and the table that has the given splits, counted from the bank's
// founding. Errors: the two tables contradict each other, or those of Split.
func (m Map) Extend(splits []Split) (Map, error) {
	for i, s := range splits {
		var err error
		if i >= len(m.splits) {
			m, err = m.Split(s)
		} else if !s.Same(m.splits[i]) {
			err = fmt.Errorf("placement tables differ at version %d: %s in one, %s in the other", i+2, m.splits[i], s)
		}
		if err != nil {
			return Map{}, err
		}
	}
	return m, nil
}

// At returns an earlier version of the map, or m if v is not earlier.
func (m Map) At(v Version) Map {
	if v >= m.Version() {
		return m
	}
	earlier, err := foundingMap(m.founding).Extend(m.splits[:max(v, FirstVersion)-FirstVersion])
	if err != nil {
		panic("shard: a map's own splits do not apply: " + err.Error())
	}
	return earlier
}

// Splits returns the splits in their order: the i-th made version i+2. The caller must not change them.
func (m Map) Splits() []Split { return m.splits }

// Origin returns the split that made a shard and the first version that has the shard. For a
// founding shard, or an unknown one, ok is false.
func (m Map) Origin(id ID) (s Split, since Version, ok bool) {
	i := slices.IndexFunc(m.splits, func(s Split) bool { return s.Child == id })
	if i < 0 {
		return Split{}, 0, false
	}
	return m.splits[i], Version(i) + FirstVersion + 1, true
}

// Version returns the version of the topology's placement table.
func (t *Topology) Version() Version {
	v := FirstVersion
	for i := range t.Clusters {
		if t.Clusters[i].Parent != 0 {
			v++
		}
	}
	return v
}

// Splits returns the splits that added clusters, in their order.
func (t *Topology) Splits() []Split {
	var splits []Split
	for _, c := range t.Clusters {
		if c.Parent != 0 {
			splits = append(splits, Split{Parent: c.Parent, Child: c.Shard, Servers: c.Servers})
		}
	}
	return splits
}

// At returns the topology as it was at an earlier version, or t if v is not earlier.
func (t *Topology) At(v Version) *Topology {
	if v >= t.Version() {
		return t
	}
	earlier := *t
	earlier.Clusters = slices.Clone(t.Clusters)
	for i := len(earlier.Clusters) - 1; i >= 0 && earlier.Version() > max(v, FirstVersion); i-- {
		child := earlier.Clusters[i]
		if child.Parent == 0 {
			continue
		}
		earlier.Clusters = slices.Delete(earlier.Clusters, i, i+1)
		if parent := earlier.Cluster(child.Parent); parent != nil {
			parent.Range.Last = max(parent.Range.Last, child.Range.Last)
		}
	}
	return &earlier
}

// Founding returns the topology before any split.
func (t *Topology) Founding() *Topology { return t.At(FirstVersion) }

// Extend returns a valid topology that has all the given splits, counted from the bank's founding.
// It returns t if t has them already, and keeps the addresses that t has.
// Errors: those of Map.Extend, or a new server's id or address is invalid or taken.
func (t *Topology) Extend(splits []Split) (*Topology, error) {
	m, err := t.Map().Extend(splits)
	if err != nil {
		return nil, err
	}
	if m.Version() == t.Version() {
		return t, nil
	}
	next := *t
	next.Clusters = slices.Clone(t.Clusters)
	for _, s := range splits[t.Version()-FirstVersion:] {
		next.Clusters = append(next.Clusters, Cluster{Shard: s.Child, Parent: s.Parent, Servers: slices.Clone(s.Servers)})
	}
	for i := range next.Clusters {
		next.Clusters[i].Range, _ = m.Range(next.Clusters[i].Shard)
	}
	if err := next.Validate(); err != nil {
		return nil, err
	}
	return &next, nil
}

// Grow returns the topology after one more split.
// Errors: those of Extend.
func (t *Topology) Grow(s Split) (*Topology, error) { return t.Extend(append(t.Splits(), s)) }

// NextSplit proposes a split of parent onto one new server on each host. The cluster and its
// servers get the next numbers, and server N listens on port 9000 + N.
func (t *Topology) NextSplit(parent ID, hosts ...string) Split {
	s, id := Split{Parent: parent}, t.LastServer()
	for _, c := range t.Clusters {
		s.Child = max(s.Child, c.Shard+1)
	}
	for _, host := range hosts {
		id++
		s.Servers = append(s.Servers, defaultServer(id, host))
	}
	return s
}

// checkSplits finds splits that cannot have happened, and ranges that do not follow from them.
// The founding ranges must be valid.
func (t *Topology) checkSplits() []error {
	m, err := t.placement()
	if err != nil {
		return []error{err}
	}
	var problems []error
	for _, c := range t.Clusters {
		if want, _ := m.Range(c.Shard); c.Range != want {
			problems = append(problems, fmt.Errorf("%s: accounts %s: after the bank's splits it has the accounts %s", c.Shard, c.Range, want))
		}
	}
	return problems
}
