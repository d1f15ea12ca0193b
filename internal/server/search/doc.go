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
//   - A payment is indexed at its first row, and only on the cluster whose text counts. Between
//     clusters that row is the vote, so the caller looks up the outcome.
//   - A declined hold is indexed and matched by its payer alone, so its payee cannot find it.
//   - A row is indexed under the placement table of its time, so a learner's index stays valid when
//     it becomes a child's. After a split, a payment is listed by the side that has the first part's
//     debit side now, and counts in the bank's totals on the shard that wrote its commit.
//   - A segment and the record of how far the index reaches are written in one batch. After a
//     crash the index therefore covers some prefix of the history exactly.
//   - An answer that may lack rows says so (Behind).
//   - Every copy of a refund, capture or adjustment is indexed under its payment or hold, whatever its
//     outcome (links.go). Erasures rely on that.
//
// # Layout
//
// A posting says that a row has a term: a word, a metadata pair, an account or an actor. A list has
// all terms with the same hash prefix, or all accounts of a series. New postings are appended to
// their list in a segment in memory, already in their stored form (run.go). A full segment is
// written with about one key per list, so a posting costs 1 to 5 bytes and no key of its own. A
// word that is frequent gets its own key, so that it does not slow down the rare words of its list.
// A search for an owner's payments intersects the words with the owner's accounts.
//
// A text is indexed under its words as it has them. A search that ignores how letters are grouped
// into words therefore looks up the groupings that could match (pattern.go, spelling.go).
//
// Every key begins with a span, which is a range of 2^22 rows. A finished span is merged once, and
// rewritten only when text in it is erased. Numbers in keys are big-endian, and the last one is the
// offset in the span at which the segment or the run begins:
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
//   - Deciding what counts as volume: setShare in tally.go.
package search
