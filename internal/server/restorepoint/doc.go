// Package restorepoint makes sure that servers which were restored one by one have the same backup.
// Clusters from different backups would disagree about the transfers in between, and so create or
// destroy money.
//
// A server's restore point identifies its backup. A restored server stays out of Raft until every
// cluster, including its own, agrees with it, and is then confirmed. A cluster agrees if one of its
// confirmed servers has the same restore point, or if a majority of its servers has. One
// unconfirmed server is not enough, because it may be the only server of its cluster with that
// point. Servers answer while they wait, so the wait cannot deadlock. A different point never stops
// a process: it just does not count as agreement. models/restorepoint.pml checks these rules.
//
// The package does no I/O. Package eventloop delivers its messages and records its result.
//
// Start with Comparison in comparison.go.
package restorepoint
