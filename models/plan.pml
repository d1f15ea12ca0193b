/* plan.pml - one split makes each version of the placement table (docs/internals/protocol/splits.md).
 *
 * Three shards, of which shard 0 is the first. Each is one durable, linearizable state machine. Any number of clients open, accept, cancel
 * and close up to N plans, for any parents. They keep no state: a certificate or a signed table is a permanent fact, which can be presented
 * at any later time, in any order, and repeatedly. That covers concurrent grows, crashed clients and stale certificates.
 *
 * Rules checked:
 *   a. The first shard opens one plan at a time, for the version after that of its table.
 *   b. A parent accepts a plan only if its table is the one before, and it has cancelled neither that number nor a higher one.
 *   c. A parent cancels a plan only before SPLIT, but also if it has never accepted it.
 *   d. The first shard closes the open plan on the certificate that this very plan is cancelled, or when it logs the plan's version.
 *
 * Checked: no two splits make the same version; a plan that is certified as cancelled is never carried out; no shard meets a table with a
 *   split of its own that it has not logged; every plan can be ended, and all shards end with the same table.
 *
 * Left out: the children, which are only further possible parents; the handover (handover.pml); transfers (split.pml).
 *
 * Faulty: -DBUG_TWOPLANS    a plan is opened while another is open
 *         -DBUG_REVIVE      a parent accepts a plan that it has cancelled
 *         -DBUG_LATECANCEL  a parent cancels a plan after SPLIT
 *         -DBUG_ANYCLOSE    the certificate of an earlier plan closes the open one
 * Probe:  -DREACH1          an accepted plan is cancelled, and two later ones split different parents
 */
#ifndef N
#define N 3             /* plans, numbered from 1 */
#endif
#define NS 3

#define FOLLOWING 1
#define SPLIT 2
#define CANCELLED 3

/* Replicated in the first shard. Plans 1 to opened have a certificate. */
byte opened, current;
byte parent[N+1], makes[N+1];

/* Replicated in each shard. A version counts the splits. */
byte version[NS], cancelled[NS], handover[NS], stage[NS];

bit  certified[N+1];    /* the parent has certified that the plan is cancelled */
byte madeBy[N+2];       /* ghost: the plan whose SPLIT made a version */

/* The table names a split by its parent and version, not by the plan's number. */
#define CARRIEDOUT(n) (version[parent[n]] >= makes[n] && parent[madeBy[makes[n]]] == parent[n])

#ifdef BUG_TWOPLANS
#define MAYOPEN true
#else
#define MAYOPEN (current == 0)
#endif
#ifdef BUG_REVIVE
#define MAYACCEPT(n) (handover[parent[n]] != n)
#else
#define MAYACCEPT(n) (n > cancelled[parent[n]])
#endif
#ifdef BUG_LATECANCEL
#define MAYCANCEL(n) true
#else
#define MAYCANCEL(n) (!CARRIEDOUT(n))
#endif
#ifdef BUG_ANYCLOSE
#define CLOSES(n) (current != 0)
#else
#define CLOSES(n) (current == n)
#endif

#ifdef REACH1
bit dropped, probe;
#endif

inline logVersion(s, v) {
  version[s] = v;
  if
  :: s == 0 && current != 0 && makes[current] <= v -> current = 0
  :: else
  fi
}

/* Shard s logs the table that shard o has signed. */
inline adopt(s, o) {
  d_step {
    version[o] > version[s];
    do
    :: version[s] < version[o] -> assert(parent[madeBy[version[s]+1]] != s); logVersion(s, version[s]+1)
    :: else -> break
    od;
    skip
  }
}

active [NS] proctype Shard() {
end:
  do
  :: d_step { opened < N && MAYOPEN -> opened++; current = opened; parent[opened] = _pid; makes[opened] = version[0]+1 }
  :: d_step {
       stage[_pid] == FOLLOWING && makes[handover[_pid]] == version[_pid]+1;
       assert(madeBy[version[_pid]+1] == 0 && !certified[handover[_pid]]);
       madeBy[version[_pid]+1] = handover[_pid]; stage[_pid] = SPLIT; logVersion(_pid, version[_pid]+1)
     }
  :: d_step { stage[_pid] == SPLIT || stage[_pid] == CANCELLED -> stage[_pid] = 0; handover[_pid] = 0 }
  :: adopt(_pid, (_pid+1) % NS)
  :: adopt(_pid, (_pid+2) % NS)
  od
}

/* The requests that carry the certificates of plan n. */
#define n (_pid-NS+1)
#define p parent[n]
active [N] proctype Plan() {
end:
  do
  :: d_step { n <= opened && stage[p] == 0 && MAYACCEPT(n) && makes[n] == version[p]+1 -> handover[p] = n; stage[p] = FOLLOWING }
  :: d_step {
       n <= opened && !certified[n] && MAYCANCEL(n);
       cancelled[p] = (n > cancelled[p] -> n : cancelled[p]); certified[n] = 1;
       assert(madeBy[makes[n]] != n);
       if
       :: stage[p] == FOLLOWING && handover[p] <= cancelled[p] -> stage[p] = CANCELLED
#ifdef REACH1
          ; dropped = 1
#endif
       :: else
       fi
     }
  :: d_step { certified[n] && CLOSES(n) -> current = 0 }
  od
}

active proctype Monitor() {
  timeout;
  assert(current == 0 && opened == N);
  assert(version[0] == version[1] && version[1] == version[2]);
  assert(stage[0] == 0 && stage[1] == 0 && stage[2] == 0)
#ifdef REACH1
  ; probe = (dropped && version[0] == 2 && parent[madeBy[1]] != parent[madeBy[2]]); assert(!probe)
#endif
}
