/* payout.pml - a payout account stays one on every shard while its settings change
 * (docs/internals/protocol/books.md, "The chart").
 *
 * Two shards and one liability, which is a payout account because it is not refundable. Two clients
 * each make it refundable and mark it as a payout account. A client reads the shards at different
 * moments, and may stop after any step. A client of an earlier release copies the refund settings at
 * any time, and never sees the mark.
 *
 * Checked: the account takes payouts on both shards throughout, and both have the mark after a success.
 *
 * Left out: competing entries at one index (open.pml), and changes of the type (refundable.pml).
 *
 * Faulty: -DBUG_NOCOPY       the first shard's mark is taken for that of all
 *         -DBUG_REFUNDFIRST  the refund setting does not wait for the mark
 */
bool refundable[2], marked[2];

#define takesPayouts(s) (marked[s] || !refundable[s])

#ifdef BUG_NOCOPY
#define copied mark0
#else
#define copied (mark0 && mark1)
#endif

#ifndef BUG_REFUNDFIRST
#define BUG_REFUNDFIRST 0
#endif

active [2] proctype client() {
  bool refund0, refund1, mark0, mark1;
  do
  :: atomic { refund0 = refundable[0]; mark0 = marked[0] };
     atomic { refund1 = refundable[1]; mark1 = marked[1] };
     if
     :: !mark0 -> marked[0] = true
     :: mark0 && !copied -> marked[1] = true
     :: !refund0 && (copied || BUG_REFUNDFIRST) -> refundable[0] = true
     :: refund0 && !refund1 && copied -> refundable[1] = true
     :: refund0 && refund1 && copied -> break
     fi
  od;
  assert(marked[0] && marked[1])
}

active proctype released() {
  refundable[0] -> refundable[1] = true
}

active proctype votes() {
  assert(takesPayouts(0) && takesPayouts(1))
}
