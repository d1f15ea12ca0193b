// Package namecache remembers the number, name and currency of the accounts that a client has seen.
// They never change, so an entry is never stale. A full cache evicts its oldest entries.
//
// Read first: Cache in cache.go.
package namecache
