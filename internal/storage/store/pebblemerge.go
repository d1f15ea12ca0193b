package store

import (
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// newMerger returns the merge operator behind Table.Append. It has the name of Pebble's default
// operator, because Pebble refuses to open a database under another name, and stored ones have it.
// Both concatenate the values. This one reuses its buffers, and does not keep the values in order.
func newMerger() *pebble.Merger {
	pool := new(sync.Pool)
	pool.New = func() any { return &concatenation{pool: pool} }
	return &pebble.Merger{
		Name: pebble.DefaultMerger.Name,
		Merge: func(_, value []byte) (pebble.ValueMerger, error) {
			c := pool.Get().(*concatenation)
			c.value = append(c.value[:0], value...)
			return c, nil
		},
	}
}

// concatenation collects the values of one key.
type concatenation struct {
	value []byte
	pool  *sync.Pool
}

// MergeNewer implements pebble.ValueMerger.
func (c *concatenation) MergeNewer(value []byte) error {
	c.value = append(c.value, value...)
	return nil
}

// MergeOlder implements pebble.ValueMerger.
func (c *concatenation) MergeOlder(value []byte) error { return c.MergeNewer(value) }

// Finish implements pebble.ValueMerger.
func (c *concatenation) Finish(bool) ([]byte, io.Closer, error) { return c.value, c, nil }

// Close is called by Pebble when it no longer needs the result of Finish.
func (c *concatenation) Close() error {
	c.pool.Put(c)
	return nil
}
