// Package search is one replica's index for finding payments and for daily totals.
//
// The index is derived from the history and kept in a Pebble database of its own. It is no part of
// the replicated state, of checkpoints or of backups, and the event loop never waits for it. When
// the database is missing, fails, or belongs to another history, it is deleted and built again.
//
// # Invariants
//
//   - The index only proposes rows. Every candidate is checked against its row (match.go), so a
//     hash collision or erased text never produces a result.
//   - A payment is indexed at its first row, and only on its text shard: the shard of its first
//     part's debit side, which has the authoritative copy of its text. The first row of a
//     cross-shard payment is the vote, so the caller looks up the outcome.
//   - A declined hold or transfer is indexed on the shard that refused it (declines.go). It is
//     indexed and matched by its payers alone, so its payee cannot find it.
//   - A row is indexed under the placement table that applied when it was written. A server that
//     copies a shard as a learner before a split can therefore keep its index in the child shard.
//     After a split, the payment's current text shard lists it, and the shard that wrote its commit
//     counts it in the bank's totals.
//   - A segment and the number of rows that the index covers are written in one batch. After a
//     crash the index therefore covers some prefix of the history exactly.
//   - An answer that may lack rows has Behind set.
//   - Every copy of a refund, capture or adjustment is indexed under its payment or hold, whatever
//     its outcome (links.go). An erasure uses these links to find the related text.
//
// # Layout
//
// A posting records that a row has a term: a word, a metadata pair, an account or an actor. Terms
// are grouped into lists. A list has all terms with the same hash prefix, or all accounts of a
// series (a range of account numbers; see shard.Account.Series). A 16-bit tag in each posting
// distinguishes the terms of a list.
//
// New postings wait in a queue until it is full or a search reads the segment (queue.go). They are
// then appended to their list in the segment's memory, already in their stored form.
// Consecutive postings of one list form a run (run.go), which becomes one value in the database. A
// full segment is written with about one key per list, so a posting costs 1 to 5 bytes and no key
// of its own. A frequent word gets its own key, so that it does not slow down the rare words of its
// list. A search for an owner's payments intersects the words with the owner's accounts.
//
// A text is indexed under the words that it contains. A search ignores how letters are grouped into
// words ("OBrien" finds "O'Brien"), so it looks up every grouping that could match (pattern.go,
// spelling.go). That takes up to 36 lookups for a number of 8 digits, and 253 for 22. A lookup reads
// one or two blocks per span.
//
// Every key begins with the number of a span, which is a range of 2^22 rows. A finished span is
// compacted once, and rewritten only when text in it is erased. In the table below, each field of a
// key is followed by its size in bytes. Numbers are big-endian, and the offset is the first row of
// the segment or run, counted from the start of the span:
//
//	span 4, "c", offset 4                  pairs of a commit row and its vote row (late.go)
//	span 4, "e", offset 4                  the first rows of payments whose text was erased
//	span 4, "f", list 2, tag 2, offset 4   a run of a frequent word, without tags
//	span 4, "l", list 2, offset 4          a run of a list
//	span 4, "t", series 2, offset 4        totals by account, quarter hour and currency (tallylog.go)
//	span 4, "z"                            the versions, and how far it reaches; the last one counts
//
// Start with index.go, then read segment.go and query.go.
//
// # Where to find things
//
//   - Deciding whether a payment matches a search: match in match.go.
//   - Deciding whether a text has the words of a search: matches in pattern.go.
//   - Skipping an account's metadata without decoding it: rulesOut in accounts.go.
//   - Deciding what counts as volume: setShare in tally.go.
package search
