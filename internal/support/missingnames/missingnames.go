package missingnames

import (
	"context"
	"slices"
	"sync"
)

// List collects the clusters whose accounts a command or request has shown by number, because
// their names could not be looked up. It is safe for concurrent use.
type List struct {
	outer *List // of the enclosing work, or nil

	mu       sync.Mutex
	clusters []string // guarded by mu
}

type key struct{}

// Collect returns a context whose failed lookups of names are noted in the result, and
// in those of earlier calls for its parents.
func Collect(ctx context.Context) (context.Context, *List) {
	outer, _ := ctx.Value(key{}).(*List)
	m := &List{outer: outer}
	return context.WithValue(ctx, key{}, m), m
}

// Note records that a cluster has not supplied an account's name.
func Note(ctx context.Context, cluster string) {
	m, _ := ctx.Value(key{}).(*List)
	for ; m != nil; m = m.outer {
		m.mu.Lock()
		if i, noted := slices.BinarySearch(m.clusters, cluster); !noted {
			m.clusters = slices.Insert(m.clusters, i, cluster)
		}
		m.mu.Unlock()
	}
}

// Clusters returns the names of the noted clusters, in order.
func (m *List) Clusters() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.clusters)
}
