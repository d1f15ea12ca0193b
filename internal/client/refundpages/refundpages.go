package refundpages

import (
	"context"
	"slices"
	"sync"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// Key identifies a page. It includes the placement table, which decides the keepers in the page.
type Key struct {
	Payment ledger.TransferID
	Shard   shard.ID
	Table   shard.Version
}

// Pages has the pages of one request. It is safe for concurrent use.
type Pages struct {
	mu   sync.Mutex
	kept []keptPage // guarded by mu
}

type keptPage struct {
	key  Key
	page *serverapi.Refunds
}

type contextKey struct{}

// Collect returns a context whose lookups of payments also ask for their refunds.
func Collect(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, new(Pages))
}

// Of returns the pages of a context, or nil if it does not come from Collect.
func Of(ctx context.Context) *Pages {
	p, _ := ctx.Value(contextKey{}).(*Pages)
	return p
}

// Keep adds a page. It does nothing if p or the page is nil.
func (p *Pages) Keep(key Key, page *serverapi.Refunds) {
	if p == nil || page == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.kept = append(p.kept, keptPage{key, page})
}

// Find returns a page, or nil if there is none. p may be nil.
func (p *Pages) Find(key Key) *serverapi.Refunds {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.kept, func(k keptPage) bool { return k.key == key })
	if i < 0 {
		return nil
	}
	return p.kept[i].page
}
