package datadir

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Series is a naming scheme for numbered files, such as log-0000000007.seg.
type Series struct{ Prefix, Suffix string }

// Segments are the files of the raft log. A directory that holds one has belonged to a group.
var Segments = Series{"log-", ".seg"}

// Name returns the name of the n-th file.
func (s Series) Name(n uint64) string { return fmt.Sprintf("%s%010d%s", s.Prefix, n, s.Suffix) }

// Number parses the number in a file name. ok is false if the name does not belong to the series.
func (s Series) Number(name string) (n uint64, ok bool) {
	digits := strings.TrimSuffix(strings.TrimPrefix(name, s.Prefix), s.Suffix)
	n, err := strconv.ParseUint(digits, 10, 64)
	return n, err == nil && s.Name(n) == name
}

// In returns the numbers of the series' files in a directory, in ascending order.
func (s Series) In(fsys vfs.FS, dir string) ([]uint64, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	var numbers []uint64
	for _, name := range names {
		if n, ok := s.Number(name); ok {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, nil
}
