/* open.pml - a company account has one number, and is used only when every shard has it
 * (docs/internals/protocol/books.md, "The chart").
 *
 * Two shards, of which the second may split once. Two clients each open an account. They read the
 * shards at different moments, and may stop after any step. A chart is a list of names and
 * confirmations; a name's number follows from its position.
 *
 * Rules checked:
 *   a. New entries go to the first shard only.
 *   b. A shard takes an entry only at the index that is next.
 *   c. A client confirms the entries only when it has read them on every shard.
 *   d. A shard that has split does not answer a client with the old table. The child inherits the chart.
 *
 * Checked: every chart is a prefix of the first shard's; no name has two numbers; what any shard has
 *   confirmed is on every shard.
 *
 * Left out: Raft; a split of the first shard, whose parent stays the first; the lock (lock.pml).
 *
 * Faulty: -DBUG_ANYSHARD   a client adds its entry on any shard
 *         -DBUG_NOINDEX    the first shard appends an entry whatever its index
 *         -DBUG_NOCOPY     an account is confirmed before every shard has it
 *         -DBUG_NOVERSION  the parent still answers a client with the old table
 * Probes: -DREACH1         both accounts are usable on the child
 */
#define ENTRIES 4
#define CONFIRM 3               /* 1 and 2 are the names */

byte chart[3 * ENTRIES];
byte count[3];
byte shards = 2;
bool probe;
hidden byte x, y, z;

#define AT(s, i) chart[(s) * ENTRIES + (i)]

inline check() {
  for (x : 0 .. shards - 1) {
    for (y : 0 .. ENTRIES - 1) {
      assert(y >= count[x] || AT(x, y) == AT(0, y));
      for (z : 0 .. y - 1) { assert(AT(x, y) == 0 || AT(x, y) == CONFIRM || AT(x, y) != AT(x, z)) };
      for (z : 0 .. shards - 1) { assert(AT(x, y) != CONFIRM || count[z] >= y) }
    }
  };
#ifdef REACH1
  probe = (count[2] == ENTRIES); assert(!probe);
#endif
  skip
}

inline put(s, index, entry) {
  d_step {
    if
#ifdef BUG_NOINDEX
    :: s == 0 && count[s] != index && count[s] < ENTRIES -> AT(s, count[s]) = entry; count[s]++
#endif
    :: count[s] == index && index < ENTRIES -> AT(s, index) = entry; count[s]++
    :: else
    fi;
    check()
  }
}

#ifdef BUG_NOVERSION
#define OUTDATED(s) false
#else
#define OUTDATED(s) (s == 1 && known < shards)
#endif

/* The first n entries of the first shard never change, so a client need not keep a copy of them. */
#define HAS(name) (n > 0 && AT(0, 0) == name || n > 1 && AT(0, 1) == name || n > 2 && AT(0, 2) == name)

active [2] proctype opener() {
  byte known = 2, n, least, behind, s;
again:
  atomic { n = count[0]; least = n; behind = 0; s = 1 };
  do
  :: atomic { s < known && OUTDATED(s) -> known = shards; goto again }
  :: atomic { s < known && !OUTDATED(s) -> if :: count[s] < least -> least = count[s]; behind = s :: else fi; s++ }
  :: atomic { s == known -> break }
  od;
  atomic {
    if
    :: behind != 0 && OUTDATED(behind) -> known = shards
    :: behind != 0 && !OUTDATED(behind) -> put(behind, least, AT(0, least))
    :: behind == 0 && !HAS(_pid + 1) -> put(0, n, _pid + 1)
#ifdef BUG_ANYSHARD
    :: behind == 0 && !HAS(_pid + 1) -> put(1, n, _pid + 1)
#endif
#ifdef BUG_NOCOPY
    :: HAS(_pid + 1) && AT(0, n - 1) != CONFIRM -> put(0, n, CONFIRM)
#else
    :: behind == 0 && HAS(_pid + 1) && AT(0, n - 1) != CONFIRM -> put(0, n, CONFIRM)
#endif
    :: else
    fi;
    n = 0; least = 0; behind = 0; s = 0;
    goto again
  }
}

active proctype split() {
  d_step {
    for (y : 0 .. ENTRIES - 1) { AT(2, y) = AT(1, y) };
    count[2] = count[1]; shards = 3;
    check()
  }
}
