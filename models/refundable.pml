/* refundable.pml - an account that is set to not refundable is so on every shard
 * (docs/internals/protocol/books.md, "The chart").
 *
 * Two shards and one asset account. Two clients each make it a liability that is not refundable.
 * A client reads the shards at different moments, and may stop after any step. A client of an
 * earlier release copies the main list at any time, and never sees the refund settings.
 *
 * Rules checked:
 *   a. A client copies the setting to every shard before it continues.
 *   b. It changes the type only after that.
 *
 * Checked: the account is never refundable on a shard, and both have the setting after a success.
 *
 * Left out: competing entries at one index (open.pml, offsets.pml).
 *
 * Faulty: -DBUG_NOCOPY     the first shard's setting is taken for that of all
 *         -DBUG_TYPEFIRST  the type does not wait for the setting
 */
bool liability[2], noRefund[2];

#define refundable(s) (liability[s] && !noRefund[s])

#ifdef BUG_NOCOPY
#define copied set0
#else
#define copied (set0 && set1)
#endif

active [2] proctype client() {
  bool type0, type1, set0, set1;
  do
  :: atomic { type0 = liability[0]; set0 = noRefund[0] };
     atomic { type1 = liability[1]; set1 = noRefund[1] };
     if
     :: type0 && !type1 -> liability[1] = true
     :: !set0 -> noRefund[0] = true
     :: set0 && !copied -> noRefund[1] = true
#ifdef BUG_TYPEFIRST
     :: !type0 -> liability[0] = true
#else
     :: !type0 && copied -> liability[0] = true
#endif
     :: type0 && type1 && copied -> break
     fi
  od;
  assert(noRefund[0] && noRefund[1])
}

active proctype released() {
  liability[0] -> liability[1] = true
}

active proctype leaders() {
  assert(!refundable(0) && !refundable(1))
}
