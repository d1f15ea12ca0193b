// Package view answers queries about one server's applied state: history rows, statements,
// transfers and totals. The answers are types of package serverapi.
//
// The package never modifies the ledger. Its only state is derived data, in a SumCache, a
// StatementCache and the caller's SumStore. Handlers run in the server's event loop, between
// transfers, so the work for every answer is bounded. A query that needs the disk returns a Scan,
// which runs outside the loop. It either builds the answer, or fetches the rows for the handler.
//
// After a shard is split, the parent and the new child shard both have the rows from before the
// split. Queries about a customer's account are answered by the shard that has the account now.
// Queries about events, company accounts and the bank's totals are answered by the shard that wrote
// the row, under the placement table of that time.
//
// Several queries require a time to be final, which means that no further payment can be dated at
// or before it on this shard. An account's chain is the linked list of its rows, newest first.
//
// Start with View in view.go.
//
// # Where to find things
//
//   - Reading a payment from the ledger's records: paymentOf in payment.go.
//   - Fetching a handler's rows outside the event loop: prefetching in prefetch.go.
//   - Keeping erased text out of a statement: corrected in statementpage.go.
//   - Adding up a trial balance: trialPage in trialbalance.go, and Sides in
//     internal/core/ledger/booked.go.
//   - Deciding whether stored sums answer a report: load in storedsums.go, and serves in
//     daysums.go.
//   - Deciding which cached sums to evict: put in sumcache.go.
//   - Adding up blocks in the background: Next in cachewarmer.go, paced by tick in
//     internal/server/replica/summing.go.
//   - Finding accounts by their metadata: SearchAccounts in accountsearch.go.
//   - Ranking accounts by balance: Ranking in ranking.go, and Slice in
//     internal/core/ledger/ranking.go.
//   - Finding the group of an account: find in groupfinder.go.
//   - Sorting a statement by effective date: page in dated.go.
//   - Limiting the cache of sorted statements: shrink in statementcache.go.
//   - Deciding which shard reports a transfer as an event: transferEvent in events.go.
//   - Keeping erased text out of a page of events: complete in eventpage.go.
package view
