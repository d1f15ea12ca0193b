/* lock.pml - the amounts of a closed period are final (docs/internals/protocol/books.md, "Closing a period").
 *
 * Two shards, and one day that ends at time END. Each shard has its own book time. One transfer
 * between them is either dated in that day, or counts on the day of its commit time. A client
 * closes the day. It reads the shards at different moments, and may stop after any step. An operator
 * may reopen the day once. With -DTWO, two clients close it at once, and there are fewer moments.
 *
 * Rules checked:
 *   a. A shard compares the date with its lock when it votes, and never at FINISH.
 *   b. A client adds the lock only when the day's end is final on every shard.
 *   c. It adds the confirmation only when every shard has the lock,
 *   d. and when the time of each shard's last entry is final on every shard.
 *
 * Checked: no shard posts a payment of that day while the first shard calls it closed; the transfer
 *   is atomic.
 *
 * Left out: Raft; splits, and why the second shard's chart is a prefix of the first's (open.pml).
 *
 * Faulty: -DBUG_NOLOCK    a vote ignores the lock
 *         -DBUG_ATFINISH  FINISH aborts a transfer that is dated in the locked period
 *         -DBUG_NOEND     the lock does not wait for the day's end
 *         -DBUG_NOCOPY    the lock is confirmed before every shard has it
 *         -DBUG_NOWAIT    the lock is confirmed while earlier votes are prepared
 * Probes: -DREACH1        a shard posts a dated transfer behind its lock
 *         -DREACH2        the day is closed, reopened and closed again
 */
#ifdef TWO
#define END 1
#define LAST 2                  /* the latest time */
#else
#define END 2
#define LAST 4
#endif
#define ENTRIES 5

#define OPEN 0
#define LOCKED 1
#define CLOSED 2

#define NONE 0
#define PREPARED 1
#define COMMITTED 2
#define ABORTED 3

byte period[ENTRIES + 1];       /* the day's state after so many entries of the first shard */
byte count[2];                  /* entries of each shard */
byte now[2], entryTime[2], voteTime[2], state[2];
bool dated, probe;

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define FINALBEFORE(s) (state[s] == PREPARED -> voteTime[s] : now[s])
#define REFUSES(s) (dated && period[count[s]] != OPEN)
#define COMMITTIME MAX(voteTime[0], voteTime[1])

/* The first shard takes an entry only at the index that is next. */
inline add(index, what) {
  if
  :: count[0] == index && index < ENTRIES -> count[0]++; period[count[0]] = what; entryTime[0] = now[0]
  :: else
  fi;
#ifdef REACH2
  probe = (count[0] == ENTRIES && period[ENTRIES] == CLOSED); assert(!probe)
#endif
}

inline finish(s) {
#ifdef REACH1
  probe = REFUSES(s); assert(!probe);
#endif
  assert(period[count[0]] != CLOSED || !dated && COMMITTIME >= END);
  state[s] = COMMITTED;
  now[s] = MAX(now[s], COMMITTIME)
}

proctype shard(bit s) {
end:
  do
  :: d_step { now[s] < LAST -> now[s]++ }
#ifdef BUG_NOLOCK
  :: d_step { state[s] == NONE -> state[s] = PREPARED; voteTime[s] = now[s] }
#else
  :: d_step { state[s] == NONE && !REFUSES(s) -> state[s] = PREPARED; voteTime[s] = now[s] }
#endif
  :: d_step { state[s] == NONE -> state[s] = ABORTED } /* for the lock, or any other reason */
  :: d_step { state[s] == PREPARED && state[1 - s] == ABORTED -> state[s] = ABORTED }
  :: d_step { state[s] == PREPARED && (state[1 - s] == PREPARED || state[1 - s] == COMMITTED) ->
       if
#ifdef BUG_ATFINISH
       :: REFUSES(s) -> state[s] = ABORTED
#endif
       :: else -> finish(s)
       fi;
       assert(state[s] == COMMITTED || state[1 - s] != COMMITTED)
     }
  od
}

proctype closer() {
  byte n, m, final, last;
end:
  do
  :: d_step { n = count[0]; final = FINALBEFORE(0); last = entryTime[0] };
     d_step { m = count[1]; final = MIN(final, FINALBEFORE(1)); last = MAX(last, entryTime[1]) };
     atomic {
       if
       :: m < n && count[1] < n -> count[1] = n; entryTime[1] = now[1]
#ifdef BUG_NOEND
       :: m == n && period[n] == OPEN -> add(n, LOCKED)
#else
       :: m == n && period[n] == OPEN && final >= END -> add(n, LOCKED)
#endif
#if defined(BUG_NOCOPY)
       :: period[n] == LOCKED && final > last -> add(n, CLOSED)
#elif defined(BUG_NOWAIT)
       :: m == n && period[n] == LOCKED -> add(n, CLOSED)
#else
       :: m == n && period[n] == LOCKED && final > last -> add(n, CLOSED)
#endif
       :: else
       fi;
       n = 0; m = 0; final = 0; last = 0
     }
  od
}

init {
  atomic {
    if :: dated = true :: skip fi;
    run shard(0); run shard(1); run closer();
#ifdef TWO
    run closer()
#endif
  };
end:
  atomic { period[count[0]] != OPEN -> add(count[0], OPEN) }
}
