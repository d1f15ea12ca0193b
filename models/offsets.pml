/* offsets.pml - a locked day ends at the same time for every reader (docs/internals/protocol/books.md, "Time zone offsets").
 *
 * Two shards, and two clients that close one day. Their zone data differ: the day ends at time 1 for
 * one of them, and at time 2 for the other. A client reads the shards at different moments, and may
 * stop after any step.
 *
 * Rules checked:
 *   a. The first shard takes an offset only at the index that is next.
 *   b. A client adds the lock only when every shard has the offset,
 *   c. and when the end of the day by that offset is final.
 *
 * Checked: once the day is locked, both shards give it the same end, and that end has passed.
 *
 * Left out: transfers and the confirmation (lock.pml); closes by clients that record no offsets.
 *
 * Faulty: -DBUG_REPLACE  a later offset replaces the first
 *         -DBUG_NOCOPY   the lock does not wait for the second shard's copy
 *         -DBUG_OWNEND   a client waits for the end of the day by its own data
 */
byte dayEnd[2];                 /* by each shard's recorded offset; 0: it has none */
byte final;                     /* earlier times are final on both shards */
bool locked;

proctype closer(byte own) {
  byte first, second;
  do
  :: first = dayEnd[0];
     second = dayEnd[1];
     atomic {
       if
#ifdef BUG_REPLACE
       :: first == 0 -> dayEnd[0] = own
#else
       :: first == 0 && dayEnd[0] == 0 -> dayEnd[0] = own
#endif
       :: first != 0 && dayEnd[1] == 0 -> dayEnd[1] = first
#if defined(BUG_NOCOPY)
       :: first != 0 && final >= first -> locked = true
#elif defined(BUG_OWNEND)
       :: first != 0 && second == first && final >= own -> locked = true
#else
       :: first != 0 && second == first && final >= first -> locked = true
#endif
       :: else
       fi;
       assert(!locked || dayEnd[0] == dayEnd[1] && final >= dayEnd[0])
     }
  od
}

init {
  atomic { run closer(1); run closer(2) };
  final = 1;
  final = 2
}
